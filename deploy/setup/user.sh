# user.sh: users for applications.

check_user_name() {
    case $1 in
    '' | -* | *[!A-Za-z0-9._-]*) fail "a user's name needs letters or digits, and may also have . _ and -" ;;
    esac
}

has_user() { order ACL USERS | grep -qxF -e "$1"; }

add_user() { # NAME [RULE...]
    check_user_name "${1-}"
    name=$1
    shift
    need_cluster
    ! has_user "$name" || fail "the user $name exists already. To change it: kvcli ACL SETUSER"
    [ $# -gt 0 ] || set -- '~*' '&*'
    case " $*" in
    *[\ \(]+* | *' allcommands'*) ;;
    *) set -- +@all -@admin -flushall -flushdb -swapdb "$@" ;;
    esac
    password=$(new_password)
    order ACL SETUSER "$name" "$@" on "$(hash_of "$password")" > /dev/null
    say "this URL works on each machine that has a gateway. Its password is shown only now"
    echo "redis://$name:$password@127.0.0.1:$gateway_port"
}
