# What ./dev soak adds to docker-compose.yml: for each node a room that it shares with the driver. In
# it are its control socket, and its wall clock (see wall_clock.c).
services:
  node1:
    environment: &clock {LD_PRELOAD: /chaos/wall_clock.so, CHAOS_CLOCK: /chaos/clock}
    volumes: ["${CHAOS_ROOM}/node0:/chaos"]
  node2:
    environment: *clock
    volumes: ["${CHAOS_ROOM}/node1:/chaos"]
  node3:
    environment: *clock
    volumes: ["${CHAOS_ROOM}/node2:/chaos"]
  node4:
    environment: *clock
    volumes: ["${CHAOS_ROOM}/node3:/chaos"]
  node5:
    environment: *clock
    volumes: ["${CHAOS_ROOM}/node4:/chaos"]
