# bash completion for octoctl
_octoctl()
{
    local word=${COMP_WORDS[COMP_CWORD]}
    COMPREPLY=()
    if [ "$COMP_CWORD" -eq 1 ]; then
        mapfile -t COMPREPLY < <(compgen -W 'keygen init status can-stop stop transfer campaign upgrade members snapshot backup restore recover wal --help --version' -- "$word")
        return
    fi
    case ${COMP_WORDS[1]} in
    init | restore)
        if [[ $word == -* ]]; then
            local flags='--config --help'
            [[ ${COMP_WORDS[1]} == restore ]] && flags+=' --founders --reset-time'
            mapfile -t COMPREPLY < <(compgen -W "$flags" -- "$word")
        else
            mapfile -t COMPREPLY < <(compgen -f -- "$word")
        fi
        ;;
    backup | recover)
        if [[ $word == -* ]]; then
            local flags='--output --help'
            [[ ${COMP_WORDS[1]} == backup ]] && flags+=' --before-crash'
            mapfile -t COMPREPLY < <(compgen -W "$flags" -- "$word")
        else
            compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -f -- "$word")
        fi
        ;;
    wal)
        if [ "$COMP_CWORD" -eq 2 ]; then
            mapfile -t COMPREPLY < <(compgen -W 'dump verify explain --help' -- "$word")
        else
            compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -d -- "$word")
        fi
        ;;
    members)
        if [[ $word == -* ]]; then
            mapfile -t COMPREPLY < <(compgen -W '--force --help' -- "$word")
        else
            compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -d -- "$word")
        fi
        ;;
    status | can-stop | stop | transfer | campaign | upgrade | snapshot)
        if [[ $word == -* ]]; then
            local flags='--json --require-leader --require-ready --help'
            [[ ${COMP_WORDS[1]} == can-stop ]] && flags='--wait --trust-old --help'
            mapfile -t COMPREPLY < <(compgen -W "$flags" -- "$word")
        else
            compopt -o filenames
            mapfile -t COMPREPLY < <(compgen -d -- "$word")
        fi
        ;;
    esac
}
complete -F _octoctl octoctl
