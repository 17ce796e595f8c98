/* test_client_top_print.c: the reply to RAFT TOP as tables. */
#include "top_print.h"
#include "unit_test.h"

#include <string.h>

static void expect_line_end(const char *name, unsigned columns, const char *end)
{
    cJSON *top = cJSON_Parse("{\"nodes\":[{\"id\":1,\"cpu_percent\":1}],\"gateways\":[{}]}");
    struct byte_buffer text = {0};

    assert_non_null(
        cJSON_AddStringToObject(cJSON_GetArrayItem(cJSON_GetObjectItem(top, "gateways"), 0), "name", name));
    top_print(&text, top, &(struct top_layout){"time", columns == 0 ? 0 : 24, columns});
    assert_non_null(memmem(byte_buffer_front(&text), byte_buffer_size(&text), end, strlen(end)));
    byte_buffer_deinit(&text);
    cJSON_Delete(top);
}

TEST(a_narrow_terminal_shows_the_end_of_a_gateways_name)
{
    expect_line_end("shop", 80, "-  gateway shop\n");
    expect_line_end("web-7d9f8-x2k4q", 80, "-  web-7d9f8-x2k4q\n");
    expect_line_end("kvd-gateway-7d9f8c6b5-x2k4q", 80, "-  ...f8c6b5-x2k4q\n");
    expect_line_end("kvd-gateway-7d9f8c6b5-x2k4q", 0, "-  gateway kvd-gateway-7d9f8c6b5-x2k4q\n");
}
