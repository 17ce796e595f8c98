<?php

// Laravel's queue: jobs come in their order; delayed, released and abandoned ones come when their time has come.

declare(strict_types=1);

require 'Illuminate/Container/autoload.php';
require 'Illuminate/Queue/autoload.php';
require 'Illuminate/Redis/autoload.php';
require __DIR__ . '/check.php';

use Illuminate\Support\Carbon;

[, $host, $port] = $argv;
$application = new Illuminate\Container\Container();
$redis = new Illuminate\Redis\RedisManager($application, 'phpredis', ['default' => ['host' => $host, 'port' => $port]]);
$queue = new Illuminate\Queue\RedisQueue($redis, 'default', 'default', retryAfter: 60);
$queue->setContainer($application);

// Does all jobs that are due. Returns their data and attempts.
function work(Illuminate\Queue\RedisQueue $queue, int $secondsLater): array
{
    Carbon::setTestNow(Carbon::now()->addSeconds($secondsLater));
    for ($done = []; count($done) < 1000 && ($job = $queue->pop()); $job->delete()) {
        $done[] = [$job->payload()['data'], $job->attempts()];
    }
    return $done;
}

Carbon::setTestNow(Carbon::now());
$queue->later(30, 'Mail', 'delayed');
$queue->push('Mail', 'released');
$queue->push('Mail', 'abandoned');
$queue->bulk(array_fill(0, 2, 'Mail'), 'in bulk');
foreach (range(1, 200) as $number) {
    $queue->push('Mail', $number);
}
check($queue->size(), 205);

$queue->pop()->release(10);
$queue->pop();
check(work($queue, 0), [['in bulk', 1], ['in bulk', 1], ...array_map(fn ($number) => [$number, 1], range(1, 200))]);
check(work($queue, 11), [['released', 2]]);
check(work($queue, 20), [['delayed', 1]]);
check(work($queue, 30), [['abandoned', 2]]);
check($queue->size(), 0);
