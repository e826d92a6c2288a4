# `plumbline sim compose.yaml` finds a payment that is booked twice. With FIXED=yes it passes.
name: payments

services:
  db:
    image: payments-db
    restart: always
    volumes:
      - ledger:/var/lib/postgresql/data
    healthcheck:
      test: [CMD, pg_isready, --host=127.0.0.1]
      interval: 1s
      retries: 30

  cache:
    image: payments-cache
    command: [redis-server, --protected-mode, "no", --save, ""]
    restart: always

  app:
    image: payments-app
    environment:
      FIXED: ${FIXED:-no}
    depends_on:
      db: {condition: service_healthy}
      cache: {condition: service_started}
    restart: always

  tests:
    image: payments-tests
    depends_on: [app]

volumes:
  ledger:
