# Beside docker-compose.yml, for one start: node2 and node3, whose volumes are empty, join the cluster that node1 has, instead of
# waiting for node1 to form a new one with them. See docs/backup.md.
services:
  node2:
    environment: &join
      KVD_CLUSTER:
      KVD_JOIN: "node1:17000"
  node3:
    environment: *join
