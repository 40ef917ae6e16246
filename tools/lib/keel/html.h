/* SPDX-License-Identifier: GPL-2.0-or-later */
/* HTML from constant markup and escaped values. Pure. */
#ifndef KEEL_HTML_H
#define KEEL_HTML_H

#include "tools/lib/keel/buffer.h"

/* The style sheet that the daemons' pages have in common: a header, tables, forms, and the classes login and error. */
extern const char keel_html_style[];

/*
 * Appends constant markup, with these conversions:
 *   %s  a string, always escaped, for text and quoted attribute values
 *   %d  a long long
 *   %g  a double, to four digits
 *   %t  a long long of Unix seconds, as a time element in UTC
 *   %f  the hidden field of a form that carries token; takes no argument
 */
void keel_html_vappend(struct keel_buffer *out, const char *token, const char *markup, va_list arguments);
/* The same without %f. */
void keel_html_append(struct keel_buffer *out, const char *markup, ...);

#endif
