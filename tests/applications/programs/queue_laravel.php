<?php

// Laravel's queue with block_for. With the argument "work" it is the worker of `artisan queue:work`; else it pushes jobs.

declare(strict_types=1);

foreach (['Container', 'Events', 'Queue', 'Redis'] as $part) {
    require "Illuminate/$part/autoload.php";
}

class Job
{
    public function fire(Illuminate\Contracts\Queue\Job $job, int $number): void
    {
        $desk = stream_socket_client('unix://' . getenv('TEST_DESK'));
        fwrite($desk, "$number\n");
        fread($desk, 1);
        $job->delete();
    }
}

class Errors implements Illuminate\Contracts\Debug\ExceptionHandler
{
    public function report(Throwable $e)
    {
        fwrite(STDERR, $e->getMessage() . "\n");
    }

    public function shouldReport(Throwable $e)
    {
        return true;
    }

    public function render($request, Throwable $e)
    {
    }

    public function renderForConsole($output, Throwable $e)
    {
    }
}

$capsule = new Illuminate\Queue\Capsule\Manager();
$application = $capsule->getContainer();
$server = ['host' => '127.0.0.1', 'port' => getenv('TEST_PORT')];
$application['redis'] = new Illuminate\Redis\RedisManager($application, 'phpredis', ['default' => $server]);
$capsule->addConnection(['driver' => 'redis', 'queue' => 'default', 'block_for' => 2, 'retry_after' => 5]);

if ($argv[1] === 'work') {
    $worker = new Illuminate\Queue\Worker($capsule->getQueueManager(), new Illuminate\Events\Dispatcher(), new Errors(), fn () => false);
    exit($worker->daemon('default', 'default', new Illuminate\Queue\WorkerOptions(sleep: 0, maxTries: 10)));
}
while ($line = fgets(STDIN)) {
    try {
        echo $capsule->getConnection()->push('Job', (int) explode(' ', $line)[1]) ? "ok\n" : "error no id\n";
    } catch (RedisException $error) {
        echo 'error ', $error->getMessage(), "\n";
        $application['redis']->purge(); // as the next request of a site would begin
    }
}
