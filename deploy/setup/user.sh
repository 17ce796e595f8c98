# user.sh: users for applications.

check_user_name() {
    case $1 in
    '' | -* | *[!A-Za-z0-9._-]*) fail "a user's name needs letters or digits, and may also have . _ and -" ;;
    esac
}

has_user() { order ACL USERS | grep -qxF -e "$1"; }

rights_of() { order ACL LIST | awk -v name="$1" '$2 == name { for (i = 3; i <= NF; i++) if ($i !~ /^(on|off|#.*)$/) printf "%s ", $i }'; }

# Only the node knows whether two lists of rules mean the same. So it gets them for a user who cannot log in.
has_rights() { # NAME RULE...
    trial=kvd-setup:$(new_password) present=$(rights_of "$1")
    shift
    order ACL SETUSER "$trial" "$@" off > /dev/null
    asked=$(rights_of "$trial")
    order ACL DELUSER "$trial" > /dev/null
    [ "$asked" = "$present" ]
}

add_user() { # NAME [RULE...]
    check_user_name "${1-}"
    name=$1
    shift
    need_cluster
    [ "$name" != default ] || fail "the user default exists already, and is the administrator"
    rules_count=$#
    [ $# -gt 0 ] || set -- '~*' '&*'
    case " $*" in
    *[\ \(]+* | *' allcommands'*) ;;
    *) set -- +@all -@admin -flushall -flushdb -swapdb "$@" ;;
    esac
    if has_user "$name"; then
        [ "$rules_count" = 0 ] || has_rights "$name" "$@" || fail "the user $name exists already, with other rules. To change it: kvcli ACL SETUSER"
        say "the user $name exists already, and keeps its URL"
        return
    fi
    password=$(new_password)
    order ACL SETUSER "$name" "$@" on "$(hash_of "$password")" > /dev/null
    say "this URL works on each machine that has a gateway on port $gateway_port. Its password is shown only now"
    echo "redis://$name:$password@127.0.0.1:$gateway_port"
}
