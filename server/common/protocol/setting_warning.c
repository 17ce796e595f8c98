/* setting_warning.c: see setting_warning.h. */
#include "setting_warning.h"

const struct setting_warning setting_warnings[] = {
    {"secret-is-public", "every user of the machine can read the members' secret: keep it in a file that "
                         "only kvd can read (secret-file, chmod o-r)"},
    {"secret-is-odd", "the members' secret has quotes, blanks or a variable's name in it, which may not be "
                      "meant: the log of the node says more"},
    {"password-is-odd", "requirepass has quotes, blanks or a variable's name in it, which may not be meant"},
    {"password-is-old", "requirepass is no password of the user default any more: write the one that he has "
                        "into the settings, and send the node SIGHUP"},
    {"gateway-locked-out",
     "a gateway that uses the node could not log in again, so its clients will be down after "
     "the next failover: check its password and its user (its log says more)"},
    {"gateway-cannot-connect",
     "a gateway that uses the node could not connect again, so its clients will be down after the next "
     "failover: check its CA, its certificate and the firewall (its log says more)"},
    {"policy-without-cache", "maxmemory-policy evicts nothing, because no database is a cache: CONFIG SET "
                             "cache-databases 0, or writes will get -OOM"},
    {"old-secret-accepted", "the members' secret is being changed: when all members have the new one, "
                            "CONFIG SET old-secret-file '' on each"},
    {"tls-is-optional", "members without TLS are accepted still: when all members have a certificate, "
                        "CONFIG SET tls-replication yes on each"},
    {"no-login-by-certificate", "tls-auth-clients-user does nothing, because clients are not asked for a "
                                "certificate: set tls-auth-clients optional"},
    {"clients-unprotected", "the port of clients is open to the network, and there is no password: set "
                            "one, or see that only your programs reach it"},
    {"bus-unprotected", "the port of the bus is open to the network, and members need no secret: set "
                        "secret-file"},
    {"only-this-machine", "only its own machine reaches the node at the name or address in its settings: "
                          "the log of the node says more"},
    {"certificate-is-not-valid", "the certificate has expired, is not good yet, or cannot be read: put "
                                 "another one into its file"},
    {"certificate-is-refused",
     "members refuse the certificate in its file: its authority is not in "
     "tls-ca-cert-file, or it is not made for members (kvd --check-config says more)"},
    {"certificate-may-be-refused", "clients may refuse the certificate: that of whoever signed it is not "
                                   "behind it in tls-cert-file, or it is not made for servers"},
    {"certificate-is-not-loaded",
     "another certificate is in the file than the one that the node shows: its log says why"},
    {"certificate-expires-soon", "the certificate expires soon: put a new one into its file"},
    {"file-size-limited", "no file may grow beyond a limit (ulimit -f), and all data is in one file: lift "
                          "it, or writes will be refused"},
    {"little-memory",
     "it may take less than 256 MiB of memory: with so little, the system may kill it under load"},
};
const size_t setting_warnings_count = sizeof setting_warnings / sizeof *setting_warnings;
