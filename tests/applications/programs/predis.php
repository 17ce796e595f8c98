<?php

// Predis, by Sentinels. It reads before it writes, as a cache does: Predis sends that to a replica, if it is told of one.

declare(strict_types=1);

require 'Predis/Autoloader.php';
Predis\Autoloader::register();

$parameters = !getenv('TEST_CA') ? [] : ['scheme' => 'tls', 'ssl' => ['cafile' => getenv('TEST_CA')],
                                         'username' => getenv('TEST_USER'), 'password' => getenv('TEST_PASSWORD')];
$sentinels = array_map(fn ($address) => ($parameters['scheme'] ?? 'tcp') . "://$address", explode(',', getenv('TEST_SENTINELS')));
$redis = new Predis\Client($sentinels, ['replication' => 'sentinel', 'service' => 'mymaster', 'parameters' => $parameters]);
$redis->getConnection()->setUpdateSentinels(true); // else it never asks one again that has failed once
$redis->getConnection()->setSentinelTimeout(2); // 0.1 s is too little for TLS on a busy machine

while (($line = fgets(STDIN)) !== false) {
    $words = explode(' ', rtrim($line));
    try {
        $value = $redis->get($words[1]);
        if ($words[0] === 'read') {
            $role = $redis->getConnection()->getCurrent()->executeCommand(Predis\Command\RawCommand::create('ROLE'));
            echo "ok $value $role[0]\n";
            continue;
        }
        echo 'ok ' . ($words[0] === 'incr' ? $redis->incr($words[1]) : $redis->set($words[1], $words[2])) . "\n";
    } catch (Predis\PredisException $error) {
        echo 'error ' . $error->getMessage() . "\n";
    }
}
