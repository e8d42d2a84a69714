/* For `ld -r`: collects the variables of a library in the section of which each simulated node has
 * its own copy. See docs/linked/reference.md. */
SECTIONS
{
    .data.rel.ro 0 : { *(.data.rel.ro .data.rel.ro.*) }
    octo_globals 0 : { *(.data .data.* .bss .bss.* COMMON) }
}
