apiVersion: 1
datasources:
  - name: History
    uid: history
    type: grafana-postgresql-datasource
    access: proxy
    url: postgis:5432
    # Every viewer can send any SQL as this user, whom ../history-reader.sql restricts to the views of the history.
    user: history_reader
    secureJsonData:
      password: $HISTORY_READER_PASSWORD
    jsonData:
      database: hereabouts
      sslmode: disable
      postgresVersion: 1500    # This means 15 or newer.
      maxOpenConns: 4
      timeInterval: 1s
