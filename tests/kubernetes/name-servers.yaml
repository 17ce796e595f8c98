# CoreDNS behind one service, with the usual cache of 30 s. No name outside the cluster exists.
apiVersion: v1
kind: ConfigMap
metadata: {name: names, namespace: kube-system}
data:
  Corefile: |
    cluster.local {
      cache 30
      kubernetes {
        ttl 30
        kubeconfig /etc/names/kubeconfig
      }
    }
    . {
      template ANY ANY {
        rcode NXDOMAIN
      }
    }
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: names, namespace: kube-system}
spec:
  selector: {matchLabels: {name: names}}
  template:
    metadata: {labels: {name: names}}
    spec:
      nodeSelector: {name-server: "True"}
      tolerations: [{key: applications}]
      automountServiceAccountToken: false
      securityContext: {runAsUser: 0}
      containers:
        - name: coredns
          image: kvd-test-pods:current
          command: [/tools/coredns]
          workingDir: /etc/names
          readinessProbe: {tcpSocket: {port: 53}, periodSeconds: 2}
          volumeMounts: [{name: tools, mountPath: /tools, readOnly: true}, {name: names, mountPath: /etc/names}]
      volumes:
        - {name: tools, hostPath: {path: TOOLS}}
        - {name: names, projected: {sources: [{configMap: {name: names}}, {secret: {name: names}}]}}
---
apiVersion: v1
kind: Service
metadata: {name: names, namespace: kube-system}
spec:
  clusterIP: 10.3.0.10
  selector: {name: names}
  ports: [{port: 53, protocol: UDP}]
