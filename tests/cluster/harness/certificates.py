"""certificates.py: certificates for tests, made with openssl when they are needed."""

import os
import subprocess


class Authority:
    """One that signs certificates. All files are in its directory: NAME.crt and NAME.key."""

    def __init__(self, directory, name="ca", signer=None):
        self.directory = directory
        self.name = name
        self._make(name, "-addext", "basicConstraints=critical,CA:TRUE",
                   *(("-CA", signer.file, "-CAkey", signer.path(signer.name, "key")) if signer else ()))

    @property
    def file(self):
        return self.path(self.name, "crt")

    def path(self, name, ending):
        return os.path.join(self.directory, "%s.%s" % (name, ending))

    def issue(self, name, hosts=("127.0.0.1", "localhost"), has_expired=False, age_days=0):
        """The files with certificate and key. It is good for 30 days."""
        age_days = 60 if has_expired else age_days
        names = ",".join(("URI:" if "://" in host else "IP:" if host[-1].isdigit() or ":" in host else "DNS:") + host for host in hosts)
        self._make(name, "-CA", self.file, "-CAkey", self.path(self.name, "key"),
                   "-addext", "subjectAltName=" + names, "-addext", "basicConstraints=CA:FALSE",
                   prefix=["faketime", "-f", "%+d" % round(-86400 * age_days)] if age_days else [])
        return self.path(name, "crt"), self.path(name, "key")

    def renew(self, days=30, seconds_left=None, signer=None):
        """Another certificate of this authority, with the same key. Its life is `days`, and begins now or ends in `seconds_left`."""
        prefix = [] if seconds_left is None else ["faketime", "-f", "%+d" % (seconds_left - days * 86400)]
        subprocess.run([*prefix, "openssl", "req", "-x509", "-days", str(days), "-subj", "/CN=" + self.name, "-key", self.path(self.name, "key"),
                        "-out", self.file + ".new", "-addext", "basicConstraints=critical,CA:TRUE",
                        *(("-CA", signer.file, "-CAkey", signer.path(signer.name, "key")) if signer else ())],
                       check=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
        os.replace(self.file + ".new", self.file)

    def _make(self, name, *options, prefix=()):
        subprocess.run([*prefix, "openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes",
                        "-subj", "/CN=" + name, "-keyout", self.path(name, "key"), "-out", self.path(name, "crt"), *options],
                       check=True, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
