# The application of `sidekiq`. As a program, it pushes jobs: for each line of its input, that many.
require "sidekiq"
Redis.silence_deprecations = true
Sidekiq.redis = { network_timeout: 70 }
Sidekiq.logger.level = Logger::WARN

class Note
  include Sidekiq::Worker

  def perform
    File.write(ENV.fetch("JOBS_DONE"), ".", mode: "a")
  end
end

$stdin.each_line { |line| Integer(line).times { Note.perform_async } } unless Sidekiq.server?
