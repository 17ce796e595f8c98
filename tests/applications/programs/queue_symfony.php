<?php

// Symfony Messenger. With the arguments "work NAME" it is the worker of `messenger:consume`; else it pushes jobs.

declare(strict_types=1);

use Symfony\Component\Messenger;
use Symfony\Component\Messenger\Bridge\Redis\Transport;

require 'Symfony/Component/Messenger/autoload.php';
require_once 'Symfony/Component/Messenger/Bridge/Redis/autoload.php';

class Job
{
    public function __construct(public int $number)
    {
    }
}

function run(Job $job): void
{
    $desk = stream_socket_client('unix://' . getenv('TEST_DESK'));
    fwrite($desk, "$job->number\n");
    fread($desk, 1);
}

function connect(string $consumer): Transport\RedisTransport
{
    $options = ['consumer' => $consumer, 'delete_after_ack' => true];
    return new Transport\RedisTransport(Transport\Connection::fromDsn('redis://127.0.0.1:' . getenv('TEST_PORT'), $options));
}

if ($argv[1] === 'work') {
    $handlers = new Messenger\Handler\HandlersLocator([Job::class => ['run']]);
    $bus = new Messenger\MessageBus([new Messenger\Middleware\HandleMessageMiddleware($handlers)]);
    (new Messenger\Worker(['redis' => connect($argv[2])], $bus))->run(['sleep' => 50000]);
    exit;
}
while ($line = fgets(STDIN)) {
    try {
        ($transport ??= connect('pusher'))->send(new Messenger\Envelope(new Job((int) explode(' ', $line)[1])));
        echo "ok\n";
    } catch (Exception $error) {
        echo 'error ', $error->getMessage(), "\n";
        $transport = null; // as the next request of a site would begin
    }
}
