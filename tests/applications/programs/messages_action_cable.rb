# frozen_string_literal: true

# A server of Action Cable with one stream. Rails 6 ends the process when its subscriber loses the connection.
require 'logger'
require 'active_support/all'
require 'action_cable'

server = ActionCable.server
server.config.cable = { adapter: 'redis', url: "redis://#{ARGV[0]}:#{ARGV[1]}" }.with_indifferent_access
server.config.logger = Logger.new(nil)
Thread.report_on_exception = false

heard = Queue.new
server.pubsub.subscribe('room', ->(message) { heard << ActiveSupport::JSON.decode(message) })

$stdout.sync = true
$stdin.each_line do |line|
  operation, text = line.split
  if operation == 'send'
    server.broadcast('room', text)
    puts 'ok'
  else
    puts "ok #{Array.new(heard.size) { heard.pop }.join(' ')}"
  end
end
