/* lmdb_code.ld: makes one object of liblmdb.a, with all its code between two symbols (lmdb_code.c).
 * Its writes go to storage/lmdb/page_stamps.c.
 * The code is chosen by its flag, because LMDB has sections with names of its own, such as text_env. */
SECTIONS
{
    .text.lmdb : {
        lmdb_code_begin = .;
        INPUT_SECTION_FLAGS (SHF_EXECINSTR) *(*)
        lmdb_code_end = .;
    }
}
