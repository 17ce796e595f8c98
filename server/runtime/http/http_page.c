/* http_page.c: see http_page.h. */
#include "http_page.h"

#include "allocate.h"
#include "byte_buffer.h"

#include <sodium.h>
#include <string.h>

/* The Makefile knows that this file depends on the page. */
__asm__(".pushsection .rodata\n"
        ".global http_page, http_page_end\n"
        "http_page: .incbin \"page.html\"\n"
        "http_page_end: .byte 0\n"
        ".popsection\n");

static void append(struct byte_buffer *text, const char *words)
{
    byte_buffer_append(text, words, strlen(words));
}

static void append_hash(struct byte_buffer *text, const char *content, size_t size)
{
    unsigned char hash[crypto_hash_sha256_BYTES];
    char digits[sodium_base64_ENCODED_LEN(sizeof hash, sodium_base64_VARIANT_ORIGINAL)];
    (void)crypto_hash_sha256(hash, (const unsigned char *)content, size);
    append(text, " 'sha256-");
    append(text, sodium_bin2base64(digits, sizeof digits, hash, sizeof hash, sodium_base64_VARIANT_ORIGINAL));
    append(text, "'");
}

/* Of what is between `begin` and `end`, each time. */
static void append_hashes(struct byte_buffer *text, const char *page, size_t size, const char *begin,
                          const char *end)
{
    const char *page_end = page + size, *from, *to;
    while ((from = memmem(page, (size_t)(page_end - page), begin, strlen(begin))) != NULL) {
        from += strlen(begin);
        to = memmem(from, (size_t)(page_end - from), end, strlen(end));
        if (to == NULL) {
            return;
        }
        append_hash(text, from, (size_t)(to - from));
        page = to;
    }
}

char *http_page_make_policy(const char *page, size_t size)
{
    struct byte_buffer text = {0};
    append(&text, "default-src 'none'; img-src data:; base-uri 'none'; form-action 'none'; frame-ancestors "
                  "'none'; connect-src 'self' http://*:*/status.json https://*:*/status.json; script-src");
    append_hashes(&text, page, size, "<script>", "</script>");
    append(&text, "; style-src");
    append_hashes(&text, page, size, "<style>", "</style>");
    byte_buffer_append(&text, "", 1);
    char *policy = allocate_format("%s", (const char *)byte_buffer_front(&text));
    byte_buffer_deinit(&text);
    return policy;
}
