/* http_page.h: the page that shows the cluster, made of page/, as a part of the program. */
#ifndef HTTP_PAGE_H
#define HTTP_PAGE_H

#include <stddef.h>

extern const char http_page[], http_page_end[];

/* Its Content-Security-Policy: nothing is loaded but the state of nodes, and only the page's own scripts and
 * styles count. Each is an element without attributes, <script> or <style>. The caller frees it. */
char *http_page_make_policy(const char *page, size_t size);

#endif
