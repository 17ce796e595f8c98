# SpamAssassin's Bayes: it learns spam and ham, tells new messages apart, and forgets. No other test runs, and none that needs a network.

use strict;
use warnings;

use Mail::SpamAssassin;
use Test::More;

my ($host, $port, $directory) = @ARGV;
my $filter = Mail::SpamAssassin->new({
    local_tests_only => 1, dont_copy_prefs => 1, userstate_dir => $directory, config_text => <<"END" });
loadplugin Mail::SpamAssassin::Plugin::Check
loadplugin Mail::SpamAssassin::Plugin::Bayes
dns_available no
bayes_store_module Mail::SpamAssassin::BayesStore::Redis
bayes_sql_dsn server=$host:$port;database=2
bayes_token_ttl 21d
bayes_seen_ttl 8d
bayes_auto_learn 0
bayes_min_spam_num 10
bayes_min_ham_num 10
body LIKE_SPAM eval:check_bayes('0.90', '1.00')
body LIKE_HAM eval:check_bayes('0.00', '0.10')
END
$filter->init(0);

my %words = (spam => 'cheap pills lottery winner casino jackpot bargain miracle', ham => 'meeting agenda minutes budget review compiler patch release');

sub message {
    my ($kind, $number) = @_;
    return $filter->parse("From: a\@example.org\nMessage-Id: <$kind$number\@example.org>\nSubject: note $number\n\n$words{$kind} word$number\n");
}

sub verdict { return $filter->check(message(@_))->get_names_of_tests_hit }
sub learnt { return [($filter->call_plugins('learner_get_implementation')->{store}->nspam_nham_get)[0, 1]] }

is(verdict('spam', 100), '');
for my $kind (qw(spam ham)) {
    ok($filter->learn(message($kind, $_), undef, $kind eq 'spam' ? 1 : 0, 0)->did_learn) for 1 .. 12;
}
ok(!$filter->learn(message('spam', 1), undef, 1, 0)->did_learn, 'a message is learnt once');
is_deeply(learnt(), [12, 12]);
is(verdict('spam', 100), 'LIKE_SPAM');
is(verdict('ham', 100), 'LIKE_HAM');

ok($filter->learn(message('spam', 1), undef, 1, 1)->did_learn, 'it is forgotten');
is_deeply(learnt(), [11, 12]);
done_testing;
