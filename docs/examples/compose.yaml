services:
  plimsoll:
    image: plimsoll
    pull_policy: never
    restart: unless-stopped
    environment:
      PLIMSOLL_INSECURE: "on" # no passwords: every container of this network may do everything
    volumes:
      - messages:/data
    ports:
      - "127.0.0.1:7718:7718" # the web page, for this machine only
    healthcheck:
      interval: 5s
      start_period: 1m

  shop:
    build: .
    environment:
      PLIMSOLL_ADDRESS: plimsoll:7717
    depends_on:
      plimsoll:
        condition: service_healthy

volumes:
  messages:
