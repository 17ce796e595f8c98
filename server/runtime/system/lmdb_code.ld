/* lmdb_code.ld: where liblmdb.a is linked in, its code stays together between two symbols (lmdb_code.c).
 * It is chosen by the flag, because LMDB has code in sections with names of its own, such as text_env. */
SECTIONS
{
    .text.lmdb : {
        lmdb_code_begin = .;
        INPUT_SECTION_FLAGS (SHF_EXECINSTR) *liblmdb.a:*(*)
        lmdb_code_end = .;
    }
}
INSERT AFTER .text;
