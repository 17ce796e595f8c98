# Three nodes of kvd. From the top of the tree:  docker-compose -f deploy/docker-compose.yml up
# (Compose 1.29 or 2.)
#
# Each node has two client listeners. Containers of this network use node1:7000, node2:7000, node3:7000; the host uses
# 127.0.0.1:7001, :7002, :7003. A redirect names the leader's address of the listener that the client came in by, so both
# are sent where they can go. Clients that know no clusters use node1:6379 and so on, and 127.0.0.1:7011, :7012, :7013. The same
# addresses serve as Sentinels, and in the network also node1:26379 and so on; the master's name is mymaster. Sentinel's
# clients are told the role ports: node1:6382 and so on, or 127.0.0.1:7051, :7052, :7053. A browser on
# the host sees the cluster at http://127.0.0.1:7021/, :7022 and :7023. The gateway, which hides failovers, is gateway:6379 and 127.0.0.1:7040.
# The service archive keeps every write for seven days: see docs/archive.md.
#
# The ports are published on 127.0.0.1. Any other address needs COMPOSE_PASSWORD, the password of the user default.
#
# Settings of this file, from the environment: COMPOSE_PASSWORD, COMPOSE_HOST_ADDRESS (127.0.0.1), COMPOSE_NODE1_PORT (7001),
# COMPOSE_NODE1_PLAIN_PORT (7011), COMPOSE_NODE1_ROLE_PORT (7051), COMPOSE_NODE1_HTTP_PORT (7021) and so on, COMPOSE_GATEWAY_PORT (7040).
# The nodes also get KVD_SKIP_COMMAND (docs/troubleshooting.md) and KVD_OLD_SECRET_FILE (docs/releases.md).
#
# All services use one image, COMPOSE_KVD_IMAGE. If it is not there, the service secret builds it: builders that work in parallel refuse
# to write one name several times.

x-node: &node
  image: ${COMPOSE_KVD_IMAGE:-kvd:0.8.0}
  pull_policy: never
  restart: unless-stopped # ... also of one that ended with code 2, 4 or 6: see docs/install-docker.md
  stop_grace_period: 20s
  # kvd writes to its volume only. /tmp is for backups on their way out: `docker cp` reads volumes, but no tmpfs.
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  depends_on:
    secret: {condition: service_completed_successfully}
  # kvd refuses an empty password, and Compose cannot leave a variable out. So the password arrives as that of kvcli.
  entrypoint:
    - sh
    - -c
    - |
      [ -z "$$KVCLI_AUTH" ] || export KVD_REQUIREPASS="$$KVCLI_AUTH" KVD_GATEWAY_PASSWORD="$$KVCLI_AUTH" KVD_PROTECTED_MODE=yes
      exec kvd "$$@"
    - kvd

x-settings: &settings
  KVD_SECRET_FILE: /etc/kvd/members
  KVD_OLD_SECRET_FILE:
  KVD_PROTECTED_MODE: "no" # while there is no password. To a container, clients of the host come from its network, and not from 127.0.0.1
  KVCLI_AUTH: &password ${COMPOSE_PASSWORD:-}
  KVD_LEADER_PRIORITY_DELAY: 2s
  KVD_SKIP_COMMAND:

services:
  # It runs before all others, and ends. It makes the cluster secret once, and lets nothing start that would serve strangers.
  secret:
    <<: *node
    restart: "no"
    depends_on: {}
    network_mode: none
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      args:
        BUILD_NAME: ${COMPOSE_KVD_BUILD:-unknown}
    environment:
      ADDRESS: ${COMPOSE_HOST_ADDRESS:-127.0.0.1}
      PASSWORD: *password
    entrypoint: [sh, -ec]
    command:
      - |
        case $$ADDRESS in
        127.* | ::1 | "[::1]") ;;
        *)
          if [ -z "$$PASSWORD" ]; then
            echo "COMPOSE_HOST_ADDRESS is $$ADDRESS, so other machines could read and change all data. Set COMPOSE_PASSWORD." >&2
            echo "If you are upgrading, see docs/releases.md." >&2
            exit 2
          fi
        esac
        if [ ! -s members ]; then
          umask 077
          head -c 32 /dev/urandom | base64 > members.part
          sync members.part
          mv members.part members
          sync .
        fi
    volumes: ["secret:/var/lib/kvd"]
    healthcheck: {disable: true}

  node1:
    <<: *node
    environment:
      <<: *settings
      KVD_ID: "1"
      KVD_LEADER_PRIORITY: "1" # so `telnet node1 7000` reaches the leader
      KVD_CLUSTER: &cluster "1=node1:17000,2=node2:17000,3=node3:17000"
      KVD_BUS_LISTEN: "0.0.0.0:17000"
      KVD_LISTEN: "inside=0.0.0.0:7000@node1:7000,outside=0.0.0.0:7100@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_PORT:-7001}"
      KVD_PLAIN_LISTEN: "0.0.0.0:6379@node1:6379,0.0.0.0:6479@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_PLAIN_PORT:-7011}"
      KVD_ROLE_LISTEN: "0.0.0.0:6382@node1:6382,0.0.0.0:6482@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_ROLE_PORT:-7051}"
      KVD_SENTINEL_LISTEN: "0.0.0.0:26379"
      KVD_HTTP_LISTEN: "0.0.0.0:8000@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_HTTP_PORT:-7021}"
    ports:
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_PORT:-7001}:7100"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_PLAIN_PORT:-7011}:6479"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_ROLE_PORT:-7051}:6482"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE1_HTTP_PORT:-7021}:8000"
    volumes: ["node1:/var/lib/kvd", "secret:/etc/kvd:ro", "/tmp"]

  node2:
    <<: *node
    environment:
      <<: *settings
      KVD_ID: "2"
      KVD_CLUSTER: *cluster
      KVD_BUS_LISTEN: "0.0.0.0:17000"
      KVD_LISTEN: "inside=0.0.0.0:7000@node2:7000,outside=0.0.0.0:7100@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_PORT:-7002}"
      KVD_PLAIN_LISTEN: "0.0.0.0:6379@node2:6379,0.0.0.0:6479@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_PLAIN_PORT:-7012}"
      KVD_ROLE_LISTEN: "0.0.0.0:6382@node2:6382,0.0.0.0:6482@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_ROLE_PORT:-7052}"
      KVD_SENTINEL_LISTEN: "0.0.0.0:26379"
      KVD_HTTP_LISTEN: "0.0.0.0:8000@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_HTTP_PORT:-7022}"
    ports:
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_PORT:-7002}:7100"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_PLAIN_PORT:-7012}:6479"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_ROLE_PORT:-7052}:6482"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE2_HTTP_PORT:-7022}:8000"
    volumes: ["node2:/var/lib/kvd", "secret:/etc/kvd:ro", "/tmp"]

  node3:
    <<: *node
    environment:
      <<: *settings
      KVD_ID: "3"
      KVD_CLUSTER: *cluster
      KVD_BUS_LISTEN: "0.0.0.0:17000"
      KVD_LISTEN: "inside=0.0.0.0:7000@node3:7000,outside=0.0.0.0:7100@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_PORT:-7003}"
      KVD_PLAIN_LISTEN: "0.0.0.0:6379@node3:6379,0.0.0.0:6479@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_PLAIN_PORT:-7013}"
      KVD_ROLE_LISTEN: "0.0.0.0:6382@node3:6382,0.0.0.0:6482@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_ROLE_PORT:-7053}"
      KVD_SENTINEL_LISTEN: "0.0.0.0:26379"
      KVD_HTTP_LISTEN: "0.0.0.0:8000@${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_HTTP_PORT:-7023}"
    ports:
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_PORT:-7003}:7100"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_PLAIN_PORT:-7013}:6479"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_ROLE_PORT:-7053}:6482"
      - "${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_NODE3_HTTP_PORT:-7023}:8000"
    volumes: ["node3:/var/lib/kvd", "secret:/etc/kvd:ro", "/tmp"]

  gateway:
    <<: *node
    command: [gateway]
    environment:
      KVD_GATEWAY_NAME: gateway
      KVD_GATEWAY_NODES: "node1,node2,node3"
      KVD_GATEWAY_LISTEN: "0.0.0.0:6379"
      KVCLI_AUTH: *password
    ports: ["${COMPOSE_HOST_ADDRESS:-127.0.0.1}:${COMPOSE_GATEWAY_PORT:-7040}:6379"]
    volumes: ["gateway:/var/lib/kvd"] # where it notes a takeover
    healthcheck:
      test: ["CMD-SHELL", "kvcli --timeout 2s -p 6379 ping 2>&1 | grep -q -e PONG -e NOAUTH"]

  archive:
    <<: *node
    entrypoint: [kvcli]
    command: [archive, /var/lib/kvd/archive]
    environment:
      KVCLI_CLUSTER: "node1:7000,node2:7000,node3:7000"
      KVCLI_AUTH: *password
    depends_on: [node1, node2, node3] # so it stops first, and gets the last writes
    volumes: ["archive:/var/lib/kvd", "/tmp"]
    healthcheck: {disable: true}

volumes:
  archive:
  gateway:
  node1:
  node2:
  node3:
  secret:
