# Jobs for test_migration.py. The file `address` stands for a DNS name: each new connection reads it.
require "sidekiq"

Redis::Client::Connector.prepend(Module.new do
  def resolve = super.merge(port: File.read("address").to_i)
end)

def note(name, line) = File.write(name, "#{line}\n", mode: "a")

class NumberJob
  include Sidekiq::Worker
  def perform(number) = note("done", number)
end

return if Sidekiq.server?

# A refused push is sent again. Sidekiq.redis stores a session with each job.
100_000.times do |number|
  break if File.exist?("stop")

  began = Time.now
  [-> { NumberJob.perform_async(number) }, -> { Sidekiq.redis { _1.setex("session:#{number}", 3600, number) } }].each do |write|
    write.call
  rescue Redis::BaseError
    sleep 0.02
    Time.now - began < 30 ? retry : raise
  end
  note("pushed", "#{number} #{Time.now - began}")
  sleep 0.01
end
