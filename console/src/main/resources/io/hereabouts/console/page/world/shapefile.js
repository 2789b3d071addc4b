// Packs the files of a Shapefile into one ZIP archive, because an upload is one file.

/**
 * Returns a record of the ZIP format, whose numbers are little-endian.
 *
 * @param {number} length
 * @param {Record<number, number>} numbers values of up to 32 bits, by their offsets
 */
function record(length, numbers) {
    const view = new DataView(new ArrayBuffer(length));
    for (const [offset, value] of Object.entries(numbers)) view.setUint32(Number(offset), value, true);
    return view;
}

/**
 * Returns an uncompressed archive of the files, or null unless one of them is a .shp file. The archive has no
 * checksums, because the server ignores them. The files are therefore not read before they are uploaded.
 *
 * @param {File[]} files
 * @see https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT sections 4.3.7, 4.3.12 and 4.3.16
 */
export function zipOfShapefile(files) {
    const main = files.find(({ name }) => /\.shp$/i.test(name));
    if (!main) return null;
    const isUtf8 = 1 << 11;
    let [entries, directory] = [new Blob(), new Blob()];
    for (const file of files) {
        const [name, { size }] = [new Blob([file.name]), file];
        const listed = record(46, { 0: 0x02014b50, 8: isUtf8, 20: size, 24: size, 28: name.size, 42: entries.size });
        const header = record(30, { 0: 0x04034b50, 6: isUtf8, 18: size, 22: size, 26: name.size });
        directory = new Blob([directory, listed, name]);
        entries = new Blob([entries, header, name, file]);
    }
    const end = record(22, { 0: 0x06054b50, 8: files.length * 0x10001, 12: directory.size, 16: entries.size });
    return new File([entries, directory, end], main.name);
}
