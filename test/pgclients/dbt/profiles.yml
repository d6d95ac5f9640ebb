shop:
  target: test
  outputs:
    test:
      type: postgres
      host: 127.0.0.1
      port: "{{ env_var('DBT_PORT') | int }}"
      user: me
      password: ""
      dbname: rainsql_pg
      schema: analytics
      threads: 4
