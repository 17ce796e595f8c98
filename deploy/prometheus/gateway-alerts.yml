# Alerts for kvd's gateways: see docs/monitoring.md. alerts.yml explains the severities.
#
# The name of their job begins with "gateway-kvd". In a job that begins with "kvd" they would count as nodes.
groups:
  - name: kvd-gateway
    rules:
      - alert: KvdGatewayDown
        expr: up{job=~"gateway-kvd.*"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The gateway {{ $labels.instance }} is down, or Prometheus cannot reach it"
          description: Start it again. Its applications cannot reach kvd without it.

      - alert: KvdGatewayNotReady
        expr: kvd_gateway_ready == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The gateway {{ $labels.instance }} reaches no leader, so its applications wait"
          description: See what kvcli status says. If the cluster is healthy, the gateway's log says why it cannot use the nodes.

      - alert: KvdGatewayLockedOut
        expr: kvd_gateway_locked_out == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} cannot log in again, and will stop serving at the next failover"
          description: Its log says why. Check its password-file and its CA, and that its user has +gateway.

      - alert: KvdGatewayUnknownWrites
        expr: increase(kvd_gateway_unknown_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "The gateway {{ $labels.instance }} could not tell whether some writes were executed"
          description: Check what its applications did with the error UNKNOWN. Without outage-timeout, the gateway waits longer for the outcome.
