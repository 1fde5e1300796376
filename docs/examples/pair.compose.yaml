services:
  plimsoll:
    image: plimsoll
    pull_policy: never
    command: serve --config /etc/plimsoll/plimsoll.conf
    env_file: /etc/plimsoll/environment
    network_mode: host # so that the broker knows its addresses
    restart: unless-stopped
    stop_grace_period: 5m
    volumes:
      - /etc/plimsoll:/etc/plimsoll:ro
      - messages:/var/lib/plimsoll
    healthcheck:
      test: ["CMD", "/plimsoll", "status", "--address", "unix:/var/lib/plimsoll/socket"]

volumes:
  messages:
