# bash completion for octo-check
_octo_check()
{
    local word=${COMP_WORDS[COMP_CWORD]} previous=${COMP_WORDS[COMP_CWORD - 1]}
    COMPREPLY=()
    case $previous in
    -f | --format)
        mapfile -t COMPREPLY < <(compgen -W 'octo edn json log' -- "$word")
        return
        ;;
    -m | --model)
        mapfile -t COMPREPLY < <(compgen -W 'register cas-register kv set list-append log queue lock bank' -- "$word")
        return
        ;;
    --isolation)
        mapfile -t COMPREPLY < <(compgen -W 'read-committed snapshot-isolation serializable strict-serializable' -- "$word")
        return
        ;;
    --consistency)
        mapfile -t COMPREPLY < <(compgen -W 'eventual linearizable' -- "$word")
        return
        ;;
    --failed-cas)
        mapfile -t COMPREPLY < <(compgen -W 'different nothing' -- "$word")
        return
        ;;
    --nil-read)
        mapfile -t COMPREPLY < <(compgen -W 'absent unwritten nothing' -- "$word")
        return
        ;;
    --html)
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
        return
        ;;
    --initial | --steps | --memory)
        return
        ;;
    esac
    if [[ $word == -* ]]; then
        mapfile -t COMPREPLY < <(compgen -W '-f --format -m --model --isolation --consistency --duplicates --negative-balances
            --initial --failed-cas --nil-read --steps --memory --html --json -q --quiet -h --help --version' -- "$word")
    else
        compopt -o filenames
        mapfile -t COMPREPLY < <(compgen -f -- "$word")
    fi
}
complete -F _octo_check octo-check
