/* dev_banner.c: see dev_banner.h. */
#include "dev_banner.h"

#include "allocate.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* The folder of the programs, as one would type it here: "", or "build/". Free it. */
static char *find_programs(void)
{
    const char *name = program_invocation_name;
    char *here = getcwd(NULL, 0);
    if (here != NULL && strncmp(name, here, strlen(here)) == 0 && name[strlen(here)] == '/' &&
        strchr(name + strlen(here) + 1, '/') != NULL) {
        name += strlen(here) + 1;
    }
    free(here);
    const char *slash = strrchr(name, '/');
    return allocate_copy(name, slash != NULL ? (size_t)(slash + 1 - name) : 0);
}

/* It frees `what`. */
static void print_row(FILE *to, char *what, const char *meaning)
{
    (void)fprintf(to, "    %-28s  %s\n", what, meaning);
    free(what);
}

static void print_ports(FILE *to, const struct dev_ports *ports, enum dev_port kind)
{
    for (unsigned node = 1; node <= ports->nodes_count; node++) {
        const char *before = node == 1 ? "" : node < ports->nodes_count ? ", " : " and ";
        (void)fprintf(to, "%s%u", before, dev_ports_of(ports, kind, node));
    }
}

void dev_banner_print(const struct dev_launch *launch, bool has_terminal, FILE *to)
{
    const struct dev_ports *ports = launch->ports;
    const char *host = ports->hosts.reached, *bare = host + (host[0] == '[');
    const char *plural = ports->nodes_count > 1 ? "s" : "";
    const bool is_usual = ports->first == DEV_USUAL_PORT && strcmp(host, "127.0.0.1") == 0;
    char *programs = find_programs();

    (void)fprintf(to, "A kvd cluster of %u node%s on %s, port%s ", ports->nodes_count, plural,
                  ports->hosts.listening, plural);
    print_ports(to, ports, DEV_PORT_CLUSTER);
    (void)fputs(".\n\n", to);
    print_row(to, allocate_format("redis://%s:%u", host, dev_ports_of(ports, DEV_PORT_GATEWAY, 1)),
              "the gateway, for applications: it hides failovers");
    print_row(to, allocate_format("telnet %.*s %u", (int)strcspn(bare, "]"), bare, ports->first),
              dev_launch_prefers_first(launch) ? "node 1, the preferred leader. Try: SET greeting hello"
                                               : "node 1");
    print_row(to, allocate_format("http://%s:%u/", host, dev_ports_of(ports, DEV_PORT_HTTP, 1)),
              "the cluster, live in a browser");
    print_row(to,
              is_usual ? allocate_format("%skvcli status", programs)
                       : allocate_format("%skvcli -c %s:%u status", programs, host, ports->first),
              "who leads");
    (void)fprintf(to, "\nSentinel clients: port%s ", plural);
    print_ports(to, ports, DEV_PORT_SENTINEL);
    (void)fputs(", master name mymaster.\n", to);
    if (has_terminal) {
        (void)fputs("Type \"kill leader\" to see a failover, \"restart\" to bring it back, or \"help\".\n",
                    to);
    } else {
        (void)fprintf(to, "To see a failover: %skvd dev kill leader --port %u\n", programs, ports->first);
    }
    (void)fprintf(to, "Ctrl-C stops the cluster, and %s its data in %s.\n\n",
                  launch->folder->is_temporary ? "removes" : "keeps", launch->folder->path);
    (void)fflush(to);
    free(programs);
}
