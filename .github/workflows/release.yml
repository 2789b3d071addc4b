# Publishes the archive, the image and the Helm chart for a tag such as v4.2.0. See "Releasing" in deploy/releasing.md.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

defaults:
  run:
    shell: bash

jobs:
  versions:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    steps:
      - uses: actions/checkout@v7
      - name: Compare the tag with the POM, the chart and the changelog
        run: |
          version=${GITHUB_REF_NAME#v}
          status=0
          expect() {
            [ "$2" = "$version" ] || { echo "::error::$1 is '$2', but the tag is $GITHUB_REF_NAME"; status=1; }
          }
          chart=deploy/helm/hereabouts/Chart.yaml
          expect "The version in pom.xml" "$(sed -n 's|^  <version>\(.*\)</version>$|\1|p' pom.xml)"
          expect "The version in $chart" "$(sed -n 's/^version: //p' $chart)"
          expect "The appVersion in $chart" "$(sed -n 's/^appVersion: "\(.*\)"$/\1/p' $chart)"
          expect "The newest version with a date in CHANGELOG.md" \
            "$(awk '/^## .* \([0-9-]+\)$/ { print $2; exit }' CHANGELOG.md)"
          exit $status

  verify:
    needs: versions
    uses: ./.github/workflows/verify.yml

  full:
    needs: versions
    uses: ./.github/workflows/full.yml

  scan:
    needs: versions
    uses: ./.github/workflows/scan.yml

  # Each image is built on its own architecture, because its build runs Hereabouts to train the AOT cache.
  image:
    needs: versions
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    strategy:
      matrix:
        include:
          - {arch: amd64, runner: ubuntu-24.04}
          - {arch: arm64, runner: ubuntu-24.04-arm}
    env:
      ARCH: ${{ matrix.arch }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Build the image and start it as the chart does
        run: |
          version=${GITHUB_REF_NAME#v}
          docker build --file deploy/docker/Dockerfile --tag "hereabouts:$ARCH" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" \
            --label "org.opencontainers.image.revision=$GITHUB_SHA" \
            --label "org.opencontainers.image.version=$version" .
          docker run --rm --read-only --tmpfs /tmp --cap-drop ALL --env HEREABOUTS_JAVA_OPTS=-XX:AOTMode=on \
            "hereabouts:$ARCH" --version | grep -Fx "hereabouts $version"
          docker save --output "$RUNNER_TEMP/$ARCH.tar" "hereabouts:$ARCH"
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.arch }}
          path: ${{ runner.temp }}/${{ matrix.arch }}.tar
          retention-days: 7

  publish:
    needs: [verify, full, scan, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      attestations: write
      contents: write
      id-token: write
      packages: write
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: ./.github/actions/toolchain
      - uses: azure/setup-helm@v5
      - uses: actions/download-artifact@v8
        with:
          pattern: image-*
          merge-multiple: true
          path: ${{ runner.temp }}/images

      # A registry accepts only names in lower case.
      - name: Choose the names
        run: |
          mkdir -p "$RUNNER_TEMP/release"
          {
            echo "VERSION=${GITHUB_REF_NAME#v}"
            echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}"
            echo "CHARTS=oci://ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts"
            echo "ASSETS=$RUNNER_TEMP/release"
          } >>"$GITHUB_ENV"

      # Everything is built before anything is published, so that a failed build publishes nothing.
      - name: Build the archive and run its demo
        run: |
          mvn -B -Prelease -DskipTests package
          cp "cli/target/hereabouts-$VERSION.tar.gz" "$ASSETS"
          tar -xzf "$ASSETS/hereabouts-$VERSION.tar.gz" -C "$RUNNER_TEMP"
          "$RUNNER_TEMP/hereabouts-$VERSION/bin/hereabouts" demo --for 20s

      - name: Package the chart with the name of the image
        run: |
          sed -i "s|^  repository: \"\"$|  repository: $IMAGE|" deploy/helm/hereabouts/values.yaml
          cp LICENSE deploy/helm/hereabouts
          helm package deploy/helm/hereabouts --destination "$RUNNER_TEMP"
          helm template "$RUNNER_TEMP/hereabouts-$VERSION.tgz" \
            --set kafka.bootstrapServers=kafka:9092,security.existingSecret=security | grep -F "\"$IMAGE:$VERSION\""

      # The relative links of the changelog would be broken on the page of a release.
      - name: Write the checksum and the release notes
        run: |
          (cd "$ASSETS" && sha256sum "hereabouts-$VERSION.tar.gz" >"hereabouts-$VERSION.tar.gz.sha256")
          {
            echo "- Image: \`$IMAGE:$VERSION\`"
            echo "- Helm chart: \`$CHARTS/hereabouts\`, version $VERSION"
            awk -v version="$VERSION" '/^## / { inside = ($2 == version); next } inside' CHANGELOG.md \
              | sed -E "s|\]\(([^):#][^):]*)\)|]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/\1)|g"
          } >"$RUNNER_TEMP/notes.md"

      - name: Push the image and the chart
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for arch in amd64 arm64; do
            docker load --input "$RUNNER_TEMP/images/$arch.tar"
            docker tag "hereabouts:$arch" "$IMAGE:$VERSION-$arch"
            docker push "$IMAGE:$VERSION-$arch"
          done
          docker buildx imagetools create --tag "$IMAGE:$VERSION" "$IMAGE:$VERSION-amd64" "$IMAGE:$VERSION-arm64"
          helm push "$RUNNER_TEMP/hereabouts-$VERSION.tgz" "$CHARTS"

      # The digest of an image or a chart is the checksum of its manifest.
      - name: List the digests of the archive, the image and the chart
        run: |
          cp "$ASSETS/hereabouts-$VERSION.tar.gz.sha256" "$RUNNER_TEMP/subjects"
          for name in "$IMAGE:$VERSION" "${CHARTS#oci://}/hereabouts:$VERSION"; do
            digest=$(docker buildx imagetools inspect --raw "$name" | sha256sum | cut -d' ' -f1)
            echo "$digest  ${name%:*}" >>"$RUNNER_TEMP/subjects"
          done
      - uses: actions/attest@v4
        with:
          subject-checksums: ${{ runner.temp }}/subjects

      # The GitHub release is last. If an earlier command fails, you can run this job again.
      - name: Create the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          prerelease=false
          [[ $VERSION != *-* ]] || prerelease=true
          gh release create "$GITHUB_REF_NAME" "$ASSETS"/* --verify-tag --prerelease=$prerelease \
            --title "Hereabouts $VERSION" --notes-file "$RUNNER_TEMP/notes.md"
