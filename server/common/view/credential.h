/* credential.h: what a machine needs to join a cluster that has its own CA. The first two are public. */
#ifndef CREDENTIAL_H
#define CREDENTIAL_H

enum credential { CREDENTIAL_CA_FINGERPRINT, CREDENTIAL_CA_CERT, CREDENTIAL_CA_KEY, CREDENTIAL_SECRET };

#endif
