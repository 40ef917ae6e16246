/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The node's HTTP servers and the limits on their clients. Main thread. */
#ifndef PORCUPINED_NODE_HTTP_H
#define PORCUPINED_NODE_HTTP_H

#include <stdbool.h>
#include <stddef.h>

struct evhttp;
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

#endif
