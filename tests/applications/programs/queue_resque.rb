# Resque. With the argument "work" it is the worker of `rake resque:work`; else it pushes jobs.
$LOAD_PATH.unshift(File.join(ENV.fetch("RESQUE_TREE"), "lib"))
require "resque"
require "socket"
Resque.redis = Redis.new(url: "redis://127.0.0.1:#{ENV.fetch("TEST_PORT")}", timeout: 70) # a busy worker nearly always has a pop in flight

class Job
  @queue = :jobs

  def self.perform(number)
    UNIXSocket.open(ENV.fetch("TEST_DESK")) do |desk|
      desk.write("#{number}\n")
      desk.read(1)
    end
  end
end

if ARGV[0] == "work"
  Resque::Worker.new("jobs").tap(&:prepare).work
else
  $stdout.sync = true
  $stdin.each_line do |line|
    Resque.enqueue(Job, Integer(line.split[1]))
    puts "ok"
  rescue => error
    puts "error #{error.inspect}"
  end
end
