module report

go 1.19

require (
	github.com/anishathalye/porcupine v1.3.1
	github.com/gomodule/redigo v1.8.9
	golang.org/x/sys v0.10.0
)
