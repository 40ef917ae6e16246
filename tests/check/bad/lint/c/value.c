int value_read(void)
{
	int *pointer = 0;

	return *pointer;
}
