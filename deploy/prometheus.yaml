# What Prometheus needs to know about the nodes of a cluster. Merge it into your configuration, or try it:
# prometheus --config.file deploy/prometheus.yaml
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: rainsql
    # Metrics of continuous jobs have a label "job" of their own, which Prometheus would rename otherwise.
    honor_labels: true
    static_configs:
      - targets: ["127.0.0.1:7402"] # each node's --http-listen
    # With certificates, add these. The token is from: rainsql token add prometheus --role read
    #scheme: https
    #tls_config: {ca_file: /etc/prometheus/rainsql-ca.pem}
    #authorization: {credentials_file: /etc/prometheus/rainsql-token}
