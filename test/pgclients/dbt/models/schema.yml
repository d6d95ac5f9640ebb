models:
  - name: by_customer
    columns:
      - name: customer
        data_tests:
          - unique
          - not_null
          - relationships:
              arguments: { to: ref('orders'), field: customer }
