/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Operands and option values. A malformed one ends the process with a usage error that names the expected form. */
#ifndef SPINE_APP_OPERAND_H
#define SPINE_APP_OPERAND_H

#include "tools/spine-app/app.h"

#define PIXELS_MAX 32767 /* RFC 4175 has 15 bits for lines and offsets */

struct pair {
	uint32_t x, y;
};

/* "640x480" with the separator 'x', "10,20" with ','. Each number is from @min to PIXELS_MAX. */
struct pair operand_parse_pair(const char *text, char separator, uint32_t min);

/* IPV4:PORT; with @last_port also IPV4:PORT-PORT, whose end is written there in host order. */
struct app_address operand_parse_address(const char *text, uint16_t *last_port);

/* ENDPOINT/KEY; if @remote also MAC/ENDPOINT/KEY. */
struct spine_address operand_parse_endpoint(const char *text, bool remote);

#endif
