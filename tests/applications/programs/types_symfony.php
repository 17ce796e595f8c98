<?php

// Symfony's cache with tags: invalidating a tag removes its items, and no others.

declare(strict_types=1);

require 'Symfony/Component/Cache/autoload.php';
require __DIR__ . '/check.php';

use Symfony\Component\Cache\Adapter\RedisAdapter;
use Symfony\Component\Cache\Adapter\RedisTagAwareAdapter;

[, $host, $port] = $argv;
$cache = new RedisTagAwareAdapter(RedisAdapter::createConnection("redis://$host:$port"), 'shop');
$hits = fn () => count(array_filter(range(0, 599), fn ($i) => $cache->hasItem("product.$i")));

foreach (range(0, 599) as $i) {
    $cache->saveDeferred($cache->getItem("product.$i")->set("name $i")->tag(['products', $i % 2 ? 'odd' : 'even']));
}
check($cache->commit(), true);
check($cache->getItem('product.7')->get(), 'name 7');
check($hits(), 600);

check($cache->invalidateTags(['odd']), true);
check($hits(), 300);
check($cache->deleteItem('product.0'), true);
check($hits(), 299);
check($cache->invalidateTags(['products', 'unknown']), true);
check($hits(), 0);
