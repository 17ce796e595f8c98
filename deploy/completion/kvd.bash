# Completion of kvd, kvcli and kvd-setup for bash.

declare -gA _kvd_value=() _kvd_kind=() _kvd_options=() _kvd_words=()
@kvd@ _kvd_options[kvd]+='{name} ' _kvd_value[kvd {name}]='{value}' _kvd_kind[kvd {name}]='{kind}'
@kvcli@ _kvd_options[kvcli]+='{name} ' _kvd_value[kvcli {name}]='{value}' _kvd_kind[kvcli {name}]='{kind}'
@offline@ _kvd_words[kvd]+='{name} '
@command@ _kvd_words[kvcli]+='{name} '
@subcommand@ _kvd_words[kvcli {command}]+='{name} '
_kvd_words[kvcli help]=${_kvd_words[kvcli]}
_kvd_words[kvd dev]='kill freeze wake restart wait status quit'
_kvd_words[kvd-setup]='init invite join user rotate start'

_kvd_complete_value() {
    case $1 in
    '') ;;
    file) compopt -o filenames && mapfile -t COMPREPLY < <(compgen -f -- "$2") ;;
    directory) compopt -o filenames && mapfile -t COMPREPLY < <(compgen -d -- "$2") ;;
    host) # the nodes that kvcli knows
        mapfile -t COMPREPLY < <(compgen -W "${KVCLI_CLUSTER//,/ }" -- "$2")
        __ltrim_colon_completions "$2"
        ;;
    *) mapfile -t COMPREPLY < <(compgen -W "$1" -- "$2") ;;
    esac
}

_kvd() {
    local program=${1##*/} cur prev words cword i said=
    _get_comp_words_by_ref -n =: cur prev words cword
    if [[ $cur == --*=* ]]; then
        _kvd_complete_value "${_kvd_kind[$program ${cur%%=*}]-}" "${cur#*=}"
        return
    fi
    if [ -n "${_kvd_value[$program $prev]-}" ]; then
        _kvd_complete_value "${_kvd_kind[$program $prev]}" "$cur"
        return
    fi
    if [[ $cur == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W "${_kvd_options[$program]-}" -- "$cur")
        return
    fi
    for ((i = 1; i < cword; i++)); do # the words that are no options, and no values of them
        if [[ ${words[i]} == -* ]]; then
            [ -n "${_kvd_value[$program ${words[i]}]-}" ] && ((i++))
        else
            said+=" ${words[i],,}"
        fi
    done
    case $program$said in
    "kvd restore" | "kvd salvage" | "kvcli archive" | "kvcli backup" | "kvcli backups" | "kvcli verify" | "kvcli import" | "kvcli export" | "kvcli diff" | "kvcli pull" | "kvcli upload") _kvd_complete_value file "$cur" ;;
    *) _kvd_complete_value "${_kvd_words[$program$said]-}" "$cur" ;;
    esac
}

complete -F _kvd kvd kvcli kvd-setup
