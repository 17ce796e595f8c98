# Beside docker-compose.yml: the archive keeps a copy in object storage. See docs/object-storage.md.
#
# Put rclone.conf into this folder. It has keys, so only the user 7000 should read it: chmod 600 rclone.conf && sudo chown 7000 rclone.conf
# Write these lines into .env here, and run `docker compose up -d`:
#
#   COMPOSE_FILE=docker-compose.yml:docker-compose.bucket.yml
#   COMPOSE_BUCKET=store:my-bucket/shop
#
# A command with -f ignores COMPOSE_FILE, so give it this file too.
# If you have no image yet, run `docker compose build` first.
services:
  archive:
    command: [archive, /var/lib/kvd/archive, "--bucket=${COMPOSE_BUCKET:?name the bucket as REMOTE:PATH}"]
    volumes:
      - {type: bind, source: ./rclone.conf, target: /etc/kvd/rclone.conf, read_only: true}
