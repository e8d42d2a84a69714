/* The shared library of journal.c. */
int library_used(int number);
int library_unused(int number);

int library_used(int number)
{
    return number + 1; /* reached */
}

int library_unused(int number)
{
    return number - 1; /* missed */
}
