/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's HTTP servers and the limits on their clients. Main thread. */
#ifndef PORCUPINED_FRONT_NET_HTTP_H
#define PORCUPINED_FRONT_NET_HTTP_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>

struct evhttp;
struct evhttp_request;
struct node;

/* total_max: connections of all servers together. Returns 0 or -ENOMEM. */
int node_http_init(struct node *node, size_t total_max);
/* After keel_http_free() of every server. */
void node_http_exit(struct node *node);
/* Follows node->settings. */
void node_http_configure(struct node *node);
/* As keel_http_new(). tls: it serves HTTPS, with the node's certificate. */
struct evhttp *node_http_new(struct node *node, int seconds, bool tls);
/* The same for the console: HTTPS, large bodies, and connections that the portal's clients cannot displace. */
struct evhttp *node_http_new_console(struct node *node, int seconds);
/* The address of the client, as far as the listed proxies vouch for it. Requires node->rules. */
struct sockaddr_in6 node_http_client(const struct node *node, struct evhttp_request *request);
/* Whether a listed proxy has received the request by HTTPS. */
bool node_http_was_secure(const struct node *node, struct evhttp_request *request);

#endif
