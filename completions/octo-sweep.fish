# fish completion for octo-sweep
complete -c octo-sweep -f
complete -c octo-sweep -l only -x -a 'fail crash twice damage mend' -d 'run only one sweep'
complete -c octo-sweep -l nodes -x -a '1 3' -d 'run only the workload for 1 node, or for 3'
complete -c octo-sweep -l config -x -a 'basic production' -d 'run only one configuration'
complete -c octo-sweep -l split -d 'alternate the configurations between rows, which halves the time'
complete -c octo-sweep -l quick -d 'try only every 7th point'
complete -c octo-sweep -l every -d 'also try equivalent points'
complete -c octo-sweep -l point -x -d 'with --only, run only this point, and print its trace'
complete -c octo-sweep -l failures -x -d 'print at most N failures for each row'
complete -c octo-sweep -l json -d 'print JSON instead of the table'
complete -c octo-sweep -s h -l help -d 'show the flags'
complete -c octo-sweep -l version -d 'show the version'
