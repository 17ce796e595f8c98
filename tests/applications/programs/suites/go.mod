module suites

go 1.26.0

require (
	github.com/centrifugal/centrifuge v0.40.1
	github.com/redis/go-redis/v9 v9.24.1
)
