<?php

// Laravel's cache with tags: flushing a tag removes its entries, and no others.

declare(strict_types=1);

require 'Illuminate/Cache/autoload.php';
require 'Illuminate/Config/autoload.php';
require 'Illuminate/Container/autoload.php';
require 'Illuminate/Redis/autoload.php';
require __DIR__ . '/check.php';

[, $host, $port] = $argv;
$application = new Illuminate\Container\Container();
$application['config'] = new Illuminate\Config\Repository(['cache' => [
    'default' => 'redis',
    'stores' => ['redis' => ['driver' => 'redis', 'connection' => 'default']],
    'prefix' => 'cache',
]]);
$application['redis'] = new Illuminate\Redis\RedisManager($application, 'phpredis', ['default' => ['host' => $host, 'port' => $port]]);
$cache = new Illuminate\Cache\CacheManager($application);

for ($i = 0; $i < 300; $i++) {
    $cache->tags(['people', 'authors'])->put("author $i", "name $i", 600);
}
$cache->tags(['people', 'artists'])->forever('artist', ['Ada']);
check($cache->tags(['people', 'authors'])->get('author 299'), 'name 299');

$cache->tags('authors')->flush();
check($cache->tags(['people', 'authors'])->get('author 299'), null);
check($application['redis']->keys('*:author *'), []);
check($cache->tags(['people', 'artists'])->get('artist'), ['Ada']);

$cache->tags('people')->flush();
check($application['redis']->keys('*:artist'), []);
