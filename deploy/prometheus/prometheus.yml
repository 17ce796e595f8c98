# An example for Prometheus: one job for each cluster, with all its nodes. Their setting http-listen opens the port.
global:
  scrape_interval: 15s
  evaluation_interval: 15s

rule_files:
  - alerts.yml
  - gateway-alerts.yml

scrape_configs:
  - job_name: kvd
    static_configs:
      - targets: ["10.0.0.1:8000", "10.0.0.2:8000", "10.0.0.3:8000"]
    # Where users of kvd need passwords, one who may run INFO: ACL SETUSER prometheus on '>a-long-password' +info
    # basic_auth:
    #   username: prometheus
    #   password_file: /etc/prometheus/kvd.password
  - job_name: gateway-kvd
    static_configs:
      - targets: ["10.0.1.1:8001", "10.0.1.2:8001"]
