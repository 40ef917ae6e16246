# SPDX-License-Identifier: GPL-2.0-or-later
# Three mail nodes that form a cluster. See Documentation/guide/install.md.
name: porcupine

x-node: &node
  image: localhost/porcupine
  pull_policy: never
  restart: unless-stopped
  stop_grace_period: 60s
  environment:
    PORCUPINE_JOIN: /var/lib/porcupine-join

services:
  mail1:
    <<: *node
    hostname: &mail1 mail1.${DOMAIN:-example.org}
    networks:
      default:
        aliases: [*mail1]
    volumes:
      - mail1:/var/lib/porcupine
      - join:/var/lib/porcupine-join
    ports:
      - ${ADDRESS1:-127.0.0.1}:25:25
      - ${ADDRESS1:-127.0.0.1}:80:80
      - ${ADDRESS1:-127.0.0.1}:110:110
      - ${ADDRESS1:-127.0.0.1}:143:143
      - ${ADDRESS1:-127.0.0.1}:443:443
      - ${ADDRESS1:-127.0.0.1}:465:465
      - ${ADDRESS1:-127.0.0.1}:587:587
      - ${ADDRESS1:-127.0.0.1}:993:993
      - ${ADDRESS1:-127.0.0.1}:995:995
      - ${ADDRESS1:-127.0.0.1}:4190:4190
      - 127.0.0.1:9727:9727
  mail2:
    <<: *node
    hostname: &mail2 mail2.${DOMAIN:-example.org}
    networks:
      default:
        aliases: [*mail2]
    volumes:
      - mail2:/var/lib/porcupine
      - join:/var/lib/porcupine-join
    ports:
      - ${ADDRESS2:-127.0.0.2}:25:25
      - ${ADDRESS2:-127.0.0.2}:80:80
      - ${ADDRESS2:-127.0.0.2}:110:110
      - ${ADDRESS2:-127.0.0.2}:143:143
      - ${ADDRESS2:-127.0.0.2}:443:443
      - ${ADDRESS2:-127.0.0.2}:465:465
      - ${ADDRESS2:-127.0.0.2}:587:587
      - ${ADDRESS2:-127.0.0.2}:993:993
      - ${ADDRESS2:-127.0.0.2}:995:995
      - ${ADDRESS2:-127.0.0.2}:4190:4190
      - 127.0.0.2:9727:9727
  mail3:
    <<: *node
    hostname: &mail3 mail3.${DOMAIN:-example.org}
    networks:
      default:
        aliases: [*mail3]
    volumes:
      - mail3:/var/lib/porcupine
      - join:/var/lib/porcupine-join
    ports:
      - ${ADDRESS3:-127.0.0.3}:25:25
      - ${ADDRESS3:-127.0.0.3}:80:80
      - ${ADDRESS3:-127.0.0.3}:110:110
      - ${ADDRESS3:-127.0.0.3}:143:143
      - ${ADDRESS3:-127.0.0.3}:443:443
      - ${ADDRESS3:-127.0.0.3}:465:465
      - ${ADDRESS3:-127.0.0.3}:587:587
      - ${ADDRESS3:-127.0.0.3}:993:993
      - ${ADDRESS3:-127.0.0.3}:995:995
      - ${ADDRESS3:-127.0.0.3}:4190:4190
      - 127.0.0.3:9727:9727

volumes:
  mail1:
  mail2:
  mail3:
  join:
