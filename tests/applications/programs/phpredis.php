<?php

// phpredis. Version 5.3 connects again while it waits for an answer, and then waits in vain for a minute. So it is
// told not to, and this program connects again after an error, as the next request of a web site does.

declare(strict_types=1);

// RedisSentinel only asks. In version 5.3 it takes its authority from the setting openssl.cafile.
function find_master(array $sentinels): array
{
    foreach ($sentinels as $address) {
        [$host, $port] = explode(':', $address);
        try {
            $sentinel = new RedisSentinel((getenv('TEST_CA') ? 'tls://' : '') . $host, (int) $port, 1, null, 0, 1,
                                          ...array_filter([getenv('TEST_SENTINEL_PASSWORD')]));
            if ($master = @$sentinel->getMasterAddrByName('mymaster')) {
                return [$master[0], (int) $master[1]];
            }
        } catch (RedisException) {
            continue;
        }
    }
    throw new RedisException('no sentinel answers');
}

function connect(string $host, int $port): Redis|RedisCluster
{
    $login = getenv('TEST_USER') ? [getenv('TEST_USER'), getenv('TEST_PASSWORD')] : null;
    $encryption = getenv('TEST_CA') ? ['cafile' => getenv('TEST_CA')] : null;
    if (getenv('TEST_NODES')) {
        return new RedisCluster(null, explode(',', getenv('TEST_NODES')), 1, 6, false, $login, $encryption);
    }
    if (getenv('TEST_SENTINELS')) {
        [$host, $port] = find_master(explode(',', getenv('TEST_SENTINELS')));
    }
    $redis = new Redis();
    if ($encryption) {
        $redis->connect("tls://$host", $port, 0, null, 0, 0, array_filter(['auth' => $login, 'stream' => $encryption]));
    } else {
        $redis->connect($host, $port);
    }
    $redis->setOption(Redis::OPT_MAX_RETRIES, 0);
    return $redis;
}

function run(Redis|RedisCluster $redis, string $operation, array $words): string
{
    $answer = match ($operation) {
        'incr' => $redis->incr($words[0]),
        'set' => $redis->set($words[0], $words[1]),
        'multi' => $redis->multi()->incr($words[0])->incr($words[1])->exec(),
        'script' => $redis->eval(file_get_contents($words[0]), [$words[1], $words[2]], 1),
    };
    if ($answer === false) {
        throw new RedisException($redis->getLastError() ?? 'no answer');
    }
    return is_array($answer) ? implode(' ', $answer) : (string) $answer;
}

[, $host, $port] = $argv;
$redis = null;
while (($line = fgets(STDIN)) !== false) {
    $words = explode(' ', rtrim($line));
    try {
        $redis ??= connect($host, (int) $port);
        echo 'ok ' . run($redis, array_shift($words), $words) . "\n";
    } catch (RedisException | RedisClusterException $error) {
        echo 'error ' . $error->getMessage() . "\n";
        $redis = null;
    }
}
