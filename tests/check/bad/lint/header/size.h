static inline unsigned long size_get(void)
{
	return sizeof(sizeof(int));
}
