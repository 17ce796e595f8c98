# Perl's cache CHI: it knows the keys of each namespace, and clears one without the others.

use strict;
use warnings;

use CHI;
use Test::More;

my ($host, $port) = @ARGV;
my ($pages, $users) = map { CHI->new(driver => 'Redis', server => "$host:$port", namespace => $_, on_get_error => 'die', on_set_error => 'die') }
    qw(pages users);

$pages->set("page$_", { number => $_ }, '10 minutes') for 1 .. 300;
$users->set('ada', 1815);
is_deeply($pages->get('page7'), { number => 7 });
is_deeply([sort $pages->get_namespaces], [qw(pages users)]);

$pages->remove('page1');
is_deeply([sort $pages->get_keys], [sort map {"page$_"} 2 .. 300]);

$pages->clear;
is_deeply([$pages->get_keys], []);
is($pages->get('page7'), undef);
is($users->get('ada'), 1815);
done_testing;
