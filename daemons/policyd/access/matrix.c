// SPDX-License-Identifier: GPL-2.0-or-later
/* All vectors at once. Many SIDs are one to the policy: what holds for the first of them is copied for the others. */
#include <string.h>

#include "daemons/policyd/access/access.h"

/* By SID: the first one that nothing in the policy tells from it. Few are first. */
static void find_alike(const struct access_engine *engine, unsigned *alike)
{
	unsigned last = 0;

	for (unsigned sid = 0; sid < engine->known; sid++) {
		unsigned first = last;

		/* mostly it is like the one before */
		if (!access_are_alike(engine, first, sid))
			for (first = 0; first < sid; first++)
				if (alike[first] == first && access_are_alike(engine, first, sid))
					break;
		alike[sid] = first;
		last = first;
	}
}

/* In row-major order, so that the first of the SIDs that are alike is complete before it is copied. */
void access_matrix(const struct access_engine *engine, uint64_t since, uint32_t sequence, unsigned row,
		   struct osnc_access_vector *out)
{
	const struct access_slot *slots = engine->labels->slots;
	const unsigned n = engine->known;
	unsigned *alike = engine->alike, n_changed = 0;

	find_alike(engine, alike);
	for (unsigned sid = 0; sid < n; sid++)
		if (slots[sid].serial > since)
			engine->changed[n_changed++] = sid;
	for (unsigned source = 0; source < n; source++) {
		const struct osnc_access_vector *model = out + (size_t)alike[source] * row;
		struct osnc_access_vector *vectors = out + (size_t)source * row;
		const bool whole_row = !since || slots[source].serial > since;

		if (whole_row && alike[source] != source) {
			memcpy(vectors, model, n * sizeof(*vectors));
			continue;
		}
		for (unsigned i = 0; i < (whole_row ? n : n_changed); i++) {
			const unsigned target = whole_row ? i : engine->changed[i];
			struct osnc_access_vector vector;

			if (alike[source] != source || alike[target] != target) {
				vectors[target] = model[alike[target]];
				continue;
			}
			access_vector(engine, source, target, &vector);
			vector.sequence = sequence;
			vectors[target] = vector;
		}
	}
}
