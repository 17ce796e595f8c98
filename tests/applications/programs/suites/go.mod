module suites

go 1.27

require (
	github.com/centrifugal/centrifuge v0.40.1
	github.com/redis/go-redis/v9 v9.24.1
)

require (
	github.com/redis/rueidis v1.0.79 // indirect
	github.com/redis/rueidis/rueidiscompat v1.0.79 // indirect
	golang.org/x/sys v0.51.0 // indirect
)
