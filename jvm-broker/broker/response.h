/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What libevent's server lacks around a response that other code sends. For the thread of the request's event base. */
#ifndef JVM_BROKER_BROKER_RESPONSE_H
#define JVM_BROKER_BROKER_RESPONSE_H

#include <stdbool.h>

struct evhttp_request;

/*
 * Calls ended(arg) once, later, when the response is written or the connection is closed. Returns false, without that
 * call, if the client is gone or memory is short.
 */
bool response_watch(struct evhttp_request *request, void (*ended)(void *arg), void *arg);
/*
 * Sends "100 Continue" ahead of the response, which restarts the client's read timeout. It sends nothing if the client
 * is gone, or may mistake it for the response.
 */
void response_send_interim(struct evhttp_request *request);

#endif
