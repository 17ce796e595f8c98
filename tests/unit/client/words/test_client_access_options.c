/* test_client_access_options.c: where the password comes from. */
#include "access_options.h"
#include "client_terminal.h"
#include "temp_directory.h"
#include "tls_certificates.h"
#include "unit_test.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* The exit code; `words` gets the password, or what was said about it. */
static int open_with(struct options options, const char *environment, char words[400])
{
    struct node_access access;
    FILE *errors = tmpfile();
    assert_non_null(errors);
    int exit_code = access_options_open(&options, environment, &access, errors);
    rewind(errors);
    words[fread(words, 1, 399, errors)] = '\0';
    fclose(errors);
    if (access.password != NULL) {
        snprintf(words, 400, "%s", access.password);
    }
    node_access_deinit(&access);
    return exit_code;
}

TEST(a_file_may_come_from_any_editor)
{
    static const struct {
        const char *bytes;
        size_t size;
        const char *password; /* NULL: refused */
    } files[] = {
        {"secret", 6, "secret"},
        {"secret\n", 7, "secret"},
        {"secret\r\nnotes\r\n", 15, "secret"},
        {"\xef\xbb\xbfsecret\n", 10, "secret"},
        {"\xff\xfes\0e\0c\0\r\0\n\0", 12, "sec"},
        {" \"s p\" ", 7, " \"s p\" "},
        {"", 0, NULL},
        {"\nsecret", 7, NULL},
        {"a\0b", 3, NULL},
    };
    char *directory = temp_directory_create();
    char *path = temp_directory_join(directory, "password");
    char words[400];
    for (size_t i = 0; i < sizeof files / sizeof files[0]; i++) {
        FILE *file = fopen(path, "w");
        assert_non_null(file);
        assert_int_equal(fwrite(files[i].bytes, 1, files[i].size, file), files[i].size);
        fclose(file);
        int exit_code = open_with((struct options){.password_file = path}, "other", words);
        if (files[i].password != NULL) {
            assert_int_equal(exit_code, EXIT_CODE_OK);
            assert_string_equal(words, files[i].password);
        } else {
            assert_int_equal(exit_code, EXIT_CODE_USAGE);
            assert_non_null(strstr(words, "--passfile"));
        }
    }
    free(path);
    temp_directory_remove(directory);
}

TEST(the_command_line_forgets_its_password)
{
    char argument[] = "secret";
    char words[400];
    assert_int_equal(open_with((struct options){.password = argument}, "other", words), EXIT_CODE_OK);
    assert_string_equal(words, "secret");
    assert_string_equal(argument, "xxxxxx");
}

TEST(the_environment_is_the_last_to_be_asked)
{
    char words[400];
    assert_int_equal(open_with((struct options){.user = "me"}, "secret", words), EXIT_CODE_OK);
    assert_string_equal(words, "secret");
    assert_int_equal(open_with((struct options){.user = "me"}, "", words), EXIT_CODE_USAGE);
    assert_non_null(strstr(words, "--user needs a password"));
    assert_int_equal(open_with((struct options){0}, NULL, words), EXIT_CODE_OK);
    assert_string_equal(words, "");
}

static int ask(uint16_t port)
{
    struct options options = {.asks_password = true, .user = "me"};
    struct node_access access;
    (void)port;
    int exit_code = access_options_open(&options, NULL, &access, stderr);
    printf("got %s\n", access.password == NULL ? "nothing" : access.password);
    node_access_deinit(&access);
    return exit_code;
}

TEST(it_is_asked_for_and_not_shown)
{
    struct client_terminal terminal;
    client_terminal_begin(&terminal, ask);
    client_terminal_set_port(&terminal, 1);
    client_terminal_expect(&terminal, "Password of me: ");
    client_terminal_type(&terminal, "secrex\177t\r");
    client_terminal_expect(&terminal, "got ");
    assert_null(strstr(terminal.output, "secrex"));
    client_terminal_expect(&terminal, "secret");
    assert_int_equal(client_terminal_end(&terminal), EXIT_CODE_OK);
}

static char *key_folder;

/* With a certificate whose key is encrypted. */
static int ask_for_key(uint16_t port)
{
    char *certificate = temp_directory_join(key_folder, "locked.crt");
    char *key = temp_directory_join(key_folder, "locked.key");
    struct options options = {.uses_tls = true,
                              .tls = {.certificate_file = certificate, .key_file = key, .ca_file = NULL}};
    struct node_access access;
    (void)port;
    int exit_code = access_options_open(&options, NULL, &access, stderr);
    node_access_deinit(&access);
    free(certificate);
    free(key);
    return exit_code;
}

TEST(the_password_of_a_key_is_asked_for)
{
    static const struct {
        const char *typed, *answer;
        int exit_code;
    } cases[] = {
        {"pa55\r", "", EXIT_CODE_OK},
        {"wrong\r", "--key: this is not the password of the key in ", EXIT_CODE_USAGE},
        {"\003", "", EXIT_CODE_INTERRUPTED},
    };
    key_folder = temp_directory_create();
    tls_certificates_make(key_folder, &(struct certificate_order){.name = "ca"});
    tls_certificates_make(
        key_folder, &(struct certificate_order){.name = "locked", .authority = "ca", .key_pass = "pa55"});
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct client_terminal terminal;
        client_terminal_begin(&terminal, ask_for_key);
        client_terminal_set_port(&terminal, 1);
        client_terminal_expect(&terminal, "locked.key: ");
        client_terminal_type(&terminal, cases[i].typed);
        client_terminal_expect(&terminal, cases[i].answer);
        assert_int_equal(client_terminal_end(&terminal), cases[i].exit_code);
    }
    temp_directory_remove(key_folder);
}

TEST(control_c_ends_the_question)
{
    struct client_terminal terminal;
    client_terminal_begin(&terminal, ask);
    client_terminal_set_port(&terminal, 1);
    client_terminal_expect(&terminal, "Password of me: ");
    client_terminal_type(&terminal, "sec\003");
    client_terminal_expect(&terminal, "got nothing");
    assert_int_equal(client_terminal_end(&terminal), EXIT_CODE_INTERRUPTED);
}
