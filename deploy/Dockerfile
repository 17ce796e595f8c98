# kvd in a container. From the top of the tree:  docker build -f deploy/Dockerfile -t kvd .
# `make image` builds it for amd64 and arm64.
#
# The first stage builds, the second holds the two programs, their libraries, and rclone for object storage. It runs
# as user kvd (7000:7000), keeps everything in the volume /var/lib/kvd, and stops cleanly on SIGTERM (it hands
# leadership over first). Settings: environment variables KVD_..., or arguments after the image's name.
# Clients outside the container need a password: KVD_REQUIREPASS.
ARG BASE_IMAGE=debian:bookworm-slim
ARG BUILD_IMAGE=${BASE_IMAGE}
ARG PLATFORM=${TARGETPLATFORM:-linux}

# This stage runs on the machine's own architecture, and cross-compiles for another one: an emulated compiler is too slow.
FROM --platform=${BUILDPLATFORM:-linux} ${BUILD_IMAGE} AS build
ARG TARGETARCH
RUN own=$(dpkg --print-architecture) && target=${TARGETARCH:-$own} \
    && case $target in "$own") tools= ;; amd64) tools=x86_64-linux-gnu- ;; arm64) tools=aarch64-linux-gnu- ;; *) exit 1 ;; esac \
    && echo "$tools" >/tools-prefix \
    && dpkg --add-architecture "$target" \
    && apt-get update \
    && apt-get install -y --no-install-recommends make "$(echo "gcc-$tools" | tr _ - | sed 's/-$//')" \
        $(printf "%s:$target " libc6-dev libcjson-dev libedit-dev libevent-dev liblmdb-dev liblua5.1-0-dev libsodium-dev \
            liblz4-dev libssl-dev libxxhash-dev libzstd-dev) \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/*
WORKDIR /src
COPY Makefile ./
COPY raft raft
COPY storage storage
COPY server server
COPY client client
COPY deploy/train deploy/
ARG BUILD_NAME=unknown
# 1 makes kvd faster, and the build twice as long. `make image` sets it.
ARG PROFILED=
RUN tools=$(cat /tools-prefix) \
    && GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=0x400000 \
        make -j"$(nproc)" CC="${tools}gcc" AR="${tools}gcc-ar" BUILD_NAME="${BUILD_NAME}" PROFILED="${PROFILED}" DEBUG= PLAIN_CODE= programs \
    && "${tools}strip" build/kvd build/kvcli

FROM --platform=${PLATFORM} ${BASE_IMAGE}
# telnet is for a first try.
ARG EXTRA_PACKAGES=
RUN apt-get update \
    && apt-get install -y --no-install-recommends libcjson1 libedit2 libevent-core-2.1-7 libevent-extra-2.1-7 \
        libevent-openssl-2.1-7 libevent-pthreads-2.1-7 liblz4-1 libsodium23 libssl3 libxxhash0 libzstd1 \
        ca-certificates rclone telnet ${EXTRA_PACKAGES} \
    && rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/cache/debconf/*-old \
    && groupadd --gid 7000 kvd \
    && useradd --uid 7000 --gid 7000 --home-dir /var/lib/kvd --no-create-home --shell /usr/sbin/nologin kvd \
    && install -d -o kvd -g kvd -m 0750 /var/lib/kvd
COPY --from=build /src/build/kvd /src/build/kvcli /usr/local/bin/
COPY --from=build /usr/share/doc/liblmdb-dev/copyright /usr/local/share/doc/kvd/liblmdb-dev.copyright
ENV KVD_DATA=/var/lib/kvd KVD_LISTEN=0.0.0.0:7000 KVD_DEV_BIND=0.0.0.0 TMPDIR=/tmp
USER 7000:7000
WORKDIR /var/lib/kvd
VOLUME /var/lib/kvd
EXPOSE 7000 17000
STOPSIGNAL SIGTERM
# Healthy: it can serve, for it leads or knows who does. An election is over before five tries have failed. A node that has not
# got so far since its start, as when it waits for the others to form the cluster, is "starting", for as long as that takes.
# With the argument `dev`, the container is healthy while its gateway takes writes.
HEALTHCHECK --interval=2s --timeout=3s --start-period=24h --retries=5 \
    CMD test -S "$KVD_DATA/admin.sock" && kvcli --timeout 2s -s "$KVD_DATA/admin.sock" raft status | grep -q '^leader_id:[1-9]' \
        || kvd dev status 2>/dev/null
ENTRYPOINT ["kvd"]
