/* access_options.c: see access_options.h. */
#include "access_options.h"

#include "allocate.h"
#include "deadline.h"
#include "interrupt.h"
#include "tls_files.h"
#include "typed_text.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

enum { PASSWORD_BYTES_MAX = 4096, PASSWORD_WAIT_MS_MAX = 86400 * 1000 };

/* What stands in front of the line's end. */
static char *take_line(const char *text, size_t size)
{
    const char *end = memchr(text, '\n', size);
    size = end == NULL ? size : (size_t)(end - text);
    return allocate_copy(text, size > 0 && text[size - 1] == '\r' ? size - 1 : size);
}

/* ---- from a file ----------------------------------------------------------------------------- */

/* NULL: `errors` says why. */
static char *read_password_file(const char *path, FILE *errors)
{
    uint8_t bytes[PASSWORD_BYTES_MAX + 1];
    FILE *file = fopen(path, "re");
    size_t size = file == NULL ? 0 : fread(bytes, 1, sizeof bytes, file);
    bool failed = file == NULL || ferror(file);
    const char *problem = failed ? strerror(errno) : size > PASSWORD_BYTES_MAX ? "is too long" : NULL;
    if (file != NULL) {
        (void)fclose(file);
    }
    char *text = problem == NULL ? typed_text_decode(bytes, size, &problem) : NULL;
    char *password = text != NULL ? take_line(text, strlen(text)) : NULL;
    if (password != NULL && password[0] == '\0') {
        problem = "its first line is empty";
        free(password);
        password = NULL;
    }
    free(text);
    if (password == NULL) {
        fprintf(errors, "kvcli: --passfile %s: %s\n", path, problem);
    }
    return password;
}

/* ---- from the terminal ----------------------------------------------------------------------- */

/* The terminal edits the line, and shows nothing of it. *exit_code is set if there is none. */
static char *read_hidden_line(int terminal, const char *question, int *exit_code)
{
    char line[PASSWORD_BYTES_MAX];
    struct interrupt interrupt;
    struct termios before;
    ssize_t size = -1;
    if (tcgetattr(terminal, &before) != 0) {
        *exit_code = EXIT_CODE_USAGE;
        return NULL;
    }
    struct termios hidden = before;
    hidden.c_lflag = (hidden.c_lflag & ~(tcflag_t)ECHO) | ICANON | ISIG | ECHONL;
    interrupt_begin(&interrupt);
    tcsetattr(terminal, TCSAFLUSH, &hidden);
    dprintf(terminal, "%s: ", question);
    struct deadline deadline = deadline_in(PASSWORD_WAIT_MS_MAX, interrupt.fd);
    if (deadline_wait(&deadline, terminal, POLLIN) == DEADLINE_READY) {
        size = read(terminal, line, sizeof line);
    }
    tcsetattr(terminal, TCSAFLUSH, &before);
    interrupt_end(&interrupt);
    if (size <= 0) {
        *exit_code = EXIT_CODE_INTERRUPTED;
        return NULL;
    }
    return take_line(line, (size_t)size);
}

/* NULL: there is none, and *exit_code is set. Without a terminal `errors` gets that complaint. */
static char *ask_password(const char *whose, const char *complaint, int *exit_code, FILE *errors)
{
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC | O_NOCTTY);
    if (terminal < 0) {
        fprintf(errors, "kvcli: %s\n", complaint);
        *exit_code = EXIT_CODE_USAGE;
        return NULL;
    }
    char question[300];
    snprintf(question, sizeof question, "Password%s%.280s", whose == NULL ? "" : " of ",
             whose == NULL ? "" : whose);
    char *password = read_hidden_line(terminal, question, exit_code);
    if (password == NULL) {
        dprintf(terminal, "\n");
    }
    close(terminal);
    return password;
}

/* ---- all together ---------------------------------------------------------------------------- */

/* The next user who lists processes finds nothing any more. */
static char *take_argument(const struct options *options, FILE *errors)
{
    char *password = allocate_copy(options->password, strlen(options->password));
    memset(options->password, 'x', strlen(options->password));
    if (!options->hides_password_warning) {
        fputs("kvcli: warning: other users of this machine may have seen the password on the command line; "
              "use --askpass, --passfile or KVCLI_AUTH\n",
              errors);
    }
    return password;
}

static int open_user(const struct options *options, const char *environment_password,
                     struct node_access *access, FILE *errors)
{
    int exit_code = EXIT_CODE_USAGE;
    char *password = NULL;
    bool from_environment = false;
    if (options->password != NULL) {
        password = take_argument(options, errors);
    } else if (options->password_file != NULL) {
        password = read_password_file(options->password_file, errors);
    } else if (options->asks_password) {
        password = ask_password(options->user,
                                "--askpass needs a terminal; --passfile reads the password from a file",
                                &exit_code, errors);
    } else if (environment_password != NULL && environment_password[0] != '\0') {
        password = allocate_copy(environment_password, strlen(environment_password));
        from_environment = true;
    } else if (options->user != NULL) {
        fputs("kvcli: --user needs a password: --askpass, --passfile or KVCLI_AUTH\n", errors);
    } else {
        return EXIT_CODE_OK; /* as nobody */
    }
    if (password == NULL) {
        return exit_code;
    }
    node_access_set_user(access, options->user, password);
    access->also_at_sockets = !from_environment;
    free(password);
    return EXIT_CODE_OK;
}

/* The user and password of -u count like --user and -a. */
static bool take_login(struct options *options, const char *environment_password, FILE *errors)
{
    const bool has_option =
        options->password != NULL || options->password_file != NULL || options->asks_password;
    const bool has_other = has_option || (environment_password != NULL && environment_password[0] != '\0');
    char *user = NULL, *password = NULL;
    const char *problem = server_url_read_login(options->url.login, has_other, &user, &password);
    server_url_hide_login(options->url.argument);
    if (problem == NULL && ((password != NULL && has_option) || (user != NULL && options->user != NULL))) {
        problem = "the URL and an option both give the user or the password: use one of them";
    }
    if (problem != NULL) {
        fprintf(errors, "kvcli: -u: %s\n", problem);
    }
    options->user = user != NULL ? user : options->user;
    options->password = password != NULL ? password : options->password;
    return problem == NULL;
}

static int open_tls(const struct options *options, struct node_access *access, FILE *errors)
{
    char error[TLS_PROBLEM_BYTES_MAX];
    struct node_tls_settings settings = options->tls;
    char *password = NULL;
    if (settings.key_file != NULL && tls_files_key_is_encrypted(settings.key_file)) {
        int exit_code = EXIT_CODE_USAGE;
        snprintf(error, sizeof error,
                 "--key: the key in %.400s needs a password, and there is no terminal to ask for it; openssl "
                 "pkey writes one without",
                 settings.key_file);
        password = ask_password(settings.key_file, error, &exit_code, errors);
        if (password == NULL) {
            return exit_code;
        }
        settings.key_password = password;
    }
    access->tls = node_tls_context_create(&settings, error);
    if (access->tls == NULL) {
        fprintf(errors, "kvcli: %s\n", error);
    }
    if (password != NULL) {
        explicit_bzero(password, strlen(password));
        free(password);
    }
    return access->tls == NULL ? EXIT_CODE_USAGE : EXIT_CODE_OK;
}

int access_options_open(struct options *options, const char *environment_password, struct node_access *access,
                        FILE *errors)
{
    *access = (struct node_access){0};
    options->access = access;
    if (options->url.login[0] != '\0' && !take_login(options, environment_password, errors)) {
        return EXIT_CODE_USAGE;
    }
    const int exit_code = options->uses_tls ? open_tls(options, access, errors) : EXIT_CODE_OK;
    return exit_code == EXIT_CODE_OK ? open_user(options, environment_password, access, errors) : exit_code;
}
