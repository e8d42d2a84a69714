# fish completion for octo-view
complete -c octo-view -s o -l output -r -F -d 'write the page to this file'
complete -c octo-view -l whole -d 'show the whole run at first, instead of its last second'
complete -c octo-view -l perfetto -r -F -d 'write trace events for Perfetto and chrome'
complete -c octo-view -l shiviz -r -F -d 'write a log with vector clocks for ShiViz'
complete -c octo-view -s h -l help -d 'show the flags'
complete -c octo-view -l version -d 'show the version'
