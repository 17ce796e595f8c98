# machine.sh: the files and the services of this machine, and the node that runs on it. All other parts use this one.

say() { printf 'kvd-setup: %s\n' "$*" >&2; }
fail() { say "$*"; exit 1; }

ask() { "$programs/kvcli" -s "$data/admin.sock" --timeout 3s --raw "$@" | tr -d '\r'; }
order() { "$programs/kvcli" -s "$data/admin.sock" --timeout 15s --raw "$@" || fail "the node has not done this: $1 $2"; }
state() { ask RAFT STATUS 2>/dev/null || true; }           # nothing, while no node answers
of_state() { printf '%s\n' "$2" | sed -n "s/^$1://p"; }     # NAME STATE
of_self() { printf '%s\n' "$2" | sed -n "/,self=yes,/s/.*[:,]$1=\([^,]*\).*/\1/p"; }

setting() { "$programs/kvd" --config "$settings" --data "$data" --check-config 2>/dev/null | sed -n "s/^$1 = //p" | tr -d '"'; }

# In the place of the line that sets it, or that shows how.
set_setting() { # NAME VALUE; no VALUE: not set
    line=$(grep -nE "^$1[[:blank:]=]" "$settings" || grep -nE "^#$1[[:blank:]]" "$settings" || true)
    awk -v at="${line%%:*}" -v name="$1" -v value="$2" '
        NR != at { print; next }
        value != "" { printf "%-14s %s\n", name, value }
        value == "" { print (/^#/ ? "" : "#") $0 }
        END { if (at == "" && value != "") printf "%-14s %s\n", name, value }' "$settings" > "$settings.part"
    replace_file "$settings"
}

replace_file() { # that only root changes, and kvd reads
    chown root:kvd "$1.part"
    chmod 0640 "$1.part"
    mv -f "$1.part" "$1"
}

# Whoever stops a node whose files were deleted has no data any more.
keep_last_copy() {
    systemctl is-active --quiet kvd 2>/dev/null || return 0
    [ ! -e "$data/log" ] || of_state damage "$(state)" | grep -q 'until it stops' || return 0
    fail "the files in $data were deleted or moved away. The node that runs has its data until it stops, so it is left alone.
Save the data (kvcli backup FILE). Then stop the node (systemctl stop kvd), and do this again"
}

prepare() {
    keep_last_copy
    getent group kvd > /dev/null || groupadd --system kvd
    getent passwd kvd > /dev/null ||
        useradd --system --gid kvd --home-dir "$data" --no-create-home --shell /usr/sbin/nologin kvd
    install -d -o root -g kvd -m 0750 /etc/kvd
    if [ ! -e "$secret" ]; then
        head -c 32 /dev/urandom | base64 > "$secret.part"
        replace_file "$secret"
    fi
    if [ ! -e "$settings" ]; then
        cat "$programs/../share/kvd/kvd.conf" > "$settings.part"
        replace_file "$settings"
    fi
}

restart() { # [UNIT]
    unit=${1:-kvd}
    systemctl daemon-reload # the unit may be another one since `make install`
    systemctl enable --quiet "$unit"
    systemctl restart "$unit" || fail "$unit does not start: journalctl -u $unit says why"
}

# The address by which other machines find this one, with brackets if it needs them.
own_host() {
    host=${1:-$(hostname -I | cut -d' ' -f1)}
    case $host in
    '') fail "this machine has no address in a network: name one" ;;
    *[!A-Za-z0-9.:_-]*) fail "'$host' is no name and no address" ;;
    127.* | ::1 | localhost) fail "only this machine finds itself at $host: name its address in the network" ;;
    *:*) echo "[$host]" ;;
    *) echo "$host" ;;
    esac
}

everywhere() { # HOST PORT: a setting that listens on all interfaces
    if [ "${1#\[}" = "$1" ] && { getent ahostsv4 "$1" || ! getent ahostsv6 "$1"; } > /dev/null; then
        echo "0.0.0.0:$2@$1:$2"
    else
        echo "[::]:$2@$1:$2"
    fi
}

# Both ports refuse strangers: clients by protected-mode until users need passwords, nodes by the secret.
open_to_network() { # HOST
    set_setting bus-listen "$(everywhere "$1" $bus_port)"
    [ "$(setting listen)" != "127.0.0.1:$client_port" ] || set_setting listen "$(everywhere "$1" $client_port)"
}

wait_for() { # COMMAND...: until it succeeds
    left=$((seconds_to_wait * 5))
    until "$@"; do
        left=$((left - 1))
        [ $left -gt 0 ] || return 1
        sleep 0.2
    done
}

leads_or_follows() { [ "$(of_state leader_id "$(state)")" -gt 0 ] 2>/dev/null; }

need_cluster() { leads_or_follows || fail "there is no node here that is in a cluster: kvd-setup init"; }

addresses() { # PREFIX STATE: of all members, with commas
    printf '%s\n' "$2" | sed -n "s/^member_.*[:,]$1host=\([^,][^,]*\),$1port=\([0-9]*\).*/\1 \2/p" |
        awk '{ printf("%s%s:%s", (NR > 1 ? "," : ""), ($1 ~ /:/ ? "[" $1 "]" : $1), $2) }'
}

# A single node begins to listen at the host that its new settings have.
announce() { # HOST
    restart
    wait_for leads_or_follows || fail "kvd does not come back: journalctl -u kvd says why"
    order --json address "$(of_state node_id "$(state)")" "$1:$bus_port" > /dev/null
}

# Findings stop nothing: a first try may well run on a laptop.
check_machine() { "$programs/kvd" check --config "$settings" --data "$data" >&2 || true; }

new_password() { od -An -N24 -tx1 /dev/urandom | tr -d ' \n'; }
hash_of() { printf '#%s' "$(printf %s "$1" | sha256sum | cut -c1-64)"; } # printf is no process, so ps shows no password

has_own_ca() { [ -n "$(setting tls-ca-key-file)" ]; }

# No port is left without TLS.
open_with_tls() { # HOST
    set_setting listen ''
    set_setting bus-listen "$(everywhere "$1" $bus_port)"
    set_setting tls-listen "$(everywhere "$1" $tls_port)"
    set_setting tls-http-listen "$(everywhere "$1" $http_port)"
    set_setting tls-cert-file ''
    set_setting tls-key-file ''
    set_setting tls-ca-cert-file "$ca_cert"
    set_setting tls-ca-key-file "$ca_key"
    set_setting tls-cert-lifetime "$lifetime"
    set_setting tls-auth-clients no
    set_setting tls-replication yes
    set_setting secret-file "$secret"
    set_setting protected-mode yes
}

# Without these keys, a machine that was removed can make no certificate, and needs an invitation to come back.
forget_keys() {
    if [ "${EXIT_STATUS-}" = 4 ] && [ "$(setting tls-ca-key-file)" = "$ca_key" ] &&
        [ "$(systemctl show kvd --property=StatusText --value)" = 'removed from the cluster' ]; then
        rm -f "$ca_key" "$secret"
        systemctl disable --quiet --no-reload kvd
        say "this node was removed from its cluster, so $ca_key and $secret are deleted"
        [ ! -e "$login" ] || say "$login still has the administrator's password: move it to another machine"
    fi
}
