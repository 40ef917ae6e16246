/* SPDX-License-Identifier: GPL-2.0-only */
/* Bounds of a region's window. Pure. */
#ifndef OSNC_SPINE_CORE_CLIP_H
#define OSNC_SPINE_CORE_CLIP_H

#include "kmod/include/uapi/linux/osnc_spine.h"

/* Whether @window lies inside a region of @size bytes, with rows that do not overlap. An empty window always does. */
static inline int spine_window_fits(const struct osnc_spine_window *window, __u64 size)
{
	if (!window->rows || !window->width)
		return 1;
	if (window->rows > 1 && window->stride < window->width)
		return 0;
	return window->origin <= size &&
	       (__u64)(window->rows - 1) * window->stride + window->width <= size - window->origin;
}

/* How many of @length bytes at @row and @column lie inside @window. An access never continues in the next row. */
static inline __u32 spine_window_clip(const struct osnc_spine_window *window, __u32 row, __u32 column, __u32 length)
{
	if (row >= window->rows || column >= window->width)
		return 0;
	return length < window->width - column ? length : window->width - column;
}

static inline __u64 spine_window_offset(const struct osnc_spine_window *window, __u32 row, __u32 column)
{
	return window->origin + (__u64)row * window->stride + column;
}

#endif
