// SPDX-License-Identifier: GPL-2.0-or-later
/* The main() of a fuzzer that is built without libFuzzer: it passes each named file to the fuzzer once. */
#include <err.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void file_replay(const char *path)
{
	FILE *file = fopen(path, "rb");
	struct stat status;
	uint8_t *data;
	size_t size;

	if (!file || fstat(fileno(file), &status))
		err(EXIT_FAILURE, "cannot open %s", path);
	/* The block has no spare byte, so that ASan reports a read behind the input. */
	size = (size_t)status.st_size;
	data = malloc(size);
	if (!data || fread(data, 1, size, file) != size)
		err(EXIT_FAILURE, "cannot read %s", path);
	fclose(file);
	fprintf(stderr, "%s\n", path);
	LLVMFuzzerTestOneInput(data, size);
	free(data);
}

int main(int argc, char **argv)
{
	if (argc < 2)
		errx(EXIT_FAILURE, "usage: %s FILE...", argv[0]);
	for (int i = 1; i < argc; i++)
		file_replay(argv[i]);
	return 0;
}
