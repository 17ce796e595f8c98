"""rspamd: Bayes learns spam and ham and tells new messages apart, and a sender reaches his rate limit.

None of rspamd's usual settings is read, so it has no module that asks the network. Its name server is a socket of this program.
"""

import json
import socket
import sys
from pathlib import Path

from web_service import ask, running, wait_until

host, port, directory = sys.argv[1:]
path, settings = directory + "/rspamd.sock", Path(directory, "rspamd.conf")
name_server = socket.socket(type=socket.SOCK_DGRAM)
name_server.bind(("127.0.0.1", 0))
Path(directory, "domains").write_text("org\n")  # it takes long to compile the list of all
settings.write_text(f"""
options {{
    pidfile = "{directory}/pid"; tempdir = "{directory}"; hs_cache_dir = "{directory}"; disable_hyperscan = true; filters = [];
    url_tld = "{directory}/domains";
    dns {{ nameserver = ["127.0.0.1:{name_server.getsockname()[1]}"]; }}
}}
logging {{ type = console; level = error; }}
actions {{ reject = 100; }}
worker "controller" {{ bind_socket = "{path}"; stats_path = "{directory}/stats"; }}
redis {{ servers = "{host}:{port}"; timeout = 10s; }}
classifier "bayes" {{
    tokenizer {{ name = "osb"; }}
    backend = "redis"; new_schema = true; expire = 86400; min_tokens = 5; min_learns = 5;
    cache {{ type = "redis"; }}
    statfile {{ symbol = "BAYES_HAM"; spam = false; }}
    statfile {{ symbol = "BAYES_SPAM"; spam = true; }}
}}
modules {{ path = "/usr/share/rspamd/plugins/ratelimit.lua"; }}
ratelimit {{ rates {{ sender {{ selector = "user"; bucket {{ burst = 3; rate = "1 / 1h"; }} }} }} }}
""")
WORDS = {"spam": "cheap pills lottery winner casino jackpot bargain miracle offer prize money urgent",
         "ham": "meeting agenda minutes budget review compiler patch release schedule report draft notes"}


def send(target, kind, number, headers=None):
    message = f"From: a@example.org\nMessage-Id: <{kind}{number}@example.org>\nSubject: note\n\n{WORDS[kind]} word{number}\n"
    return ask(path, "POST", target, message, headers)


def check(kind, user=None):
    headers = {"User": user, "From": "a@example.org", "Rcpt": "b@example.org", "IP": "127.0.0.1"} if user else None
    return json.loads(send("/checkv2", kind, 100, headers).data)


with running(["rspamd", "--no-fork", "--insecure", "--config", settings, "--var", "DBDIR=" + directory, "--var", "RUNDIR=" + directory], path):
    assert not check("spam")["symbols"]
    for kind in WORDS:
        assert [send("/learn" + kind, kind, number).status for number in range(8)] == [200] * 8
    # rspamd does not always compute the same id for a message.
    assert any(b"already learned" in send("/learnspam", "spam", 0).data for _ in range(20))
    assert [list(check(kind)["symbols"]) for kind in WORDS] == [["BAYES_SPAM"], ["BAYES_HAM"]]

    assert check("ham", "ada")["action"] == "no action"
    wait_until(lambda: check("ham", "ada")["action"] == "soft reject", "the rate limit")
    assert check("ham", "bob")["action"] == "no action"
