# The application of `sidekiq`. As a program, it pushes jobs.
ENV["REDIS_URL"] = "redis://127.0.0.1:#{ENV.fetch("TEST_PORT")}/0"
require "sidekiq"
require "socket"
Redis.silence_deprecations = true

class Job
  include Sidekiq::Worker

  def perform(number)
    UNIXSocket.open(ENV.fetch("TEST_DESK")) do |desk|
      desk.write("#{number}\n")
      desk.read(1)
    end
  end
end

unless Sidekiq.server?
  $stdout.sync = true
  $stdin.each_line do |line|
    Job.perform_async(Integer(line.split[1]))
    puts "ok"
  rescue => error
    puts "error #{error.inspect}"
  end
end
