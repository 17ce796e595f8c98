# frozen_string_literal: true

# redis-rb with its default settings; a third argument is the number of reconnect_attempts.
require 'redis'

host, port, attempts = ARGV
options = attempts ? { reconnect_attempts: attempts.to_i } : {}
if ENV['TEST_CA']
  options.update(ssl: true, ssl_params: { ca_file: ENV['TEST_CA'] }, username: ENV['TEST_USER'], password: ENV['TEST_PASSWORD'])
end
if ENV['TEST_SENTINELS']
  host = 'mymaster'
  options[:role] = :slave if ENV['TEST_REPLICA']
  options[:sentinels] = ENV['TEST_SENTINELS'].split(',').map do |address|
    { host: address.split(':')[0], port: address.split(':')[1].to_i, password: ENV['TEST_SENTINEL_PASSWORD'] }
  end
end
redis = Redis.new(host: host, port: port.to_i, **options)

$stdout.sync = true
$stdin.each_line do |line|
  operation, *words = line.split
  answer =
    case operation
    when 'incr' then redis.incr(words[0])
    when 'read' then "#{redis.get(words[0])} #{redis.call('role')[0]}"
    when 'set' then redis.set(words[0], words[1])
    when 'pop' then redis.rpop(words[0])
    when 'wait' then redis.brpop(words[0], timeout: 1)&.last
    when 'multi' then redis.multi { |transaction| words.each { |key| transaction.incr(key) } }.join(' ')
    when 'script' then redis.eval(File.read(words[0]), keys: [words[1]], argv: [words[2]])
    end
  puts "ok #{answer}"
rescue Redis::BaseError => e
  puts "error #{e.message.tr("\n", ' ')}"
end
