# Prometheus scrape configuration for a cluster. Merge it into your own, or try it with:
#   prometheus --config.file deploy/prometheus.yaml
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: rainsql
    # Keep the "job" label of continuous job metrics, which Prometheus would otherwise rename.
    honor_labels: true
    static_configs:
      - targets: ["127.0.0.1:7402"] # each node's --http-listen
    # With certificates, add these. The token is from: rainsql token add prometheus --role read
    #scheme: https
    #tls_config: {ca_file: /etc/prometheus/rainsql-ca.pem}
    #authorization: {credentials_file: /etc/prometheus/rainsql-token}
