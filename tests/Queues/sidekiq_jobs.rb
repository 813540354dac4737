# Sidekiq for supervise.py. It keeps a running job only in its worker's memory, so SIGKILL loses that job on any
# server. A fatal job therefore sends SIGTERM and outlasts the shutdown timeout, and Sidekiq must requeue it.
require "fileutils"
require "sidekiq"
require "sidekiq/api"

Sidekiq.options[:poll_interval_average] = 1

class Job
  include Sidekiq::Worker

  def perform(number)
    killed = "#{ENV["RECORDS"]}/killed.#{number}"
    if number % Integer(ENV["FATAL_EVERY"]) == 0 && !File.exist?(killed)
      FileUtils.touch(killed)
      Process.kill("TERM", Process.pid)
      sleep
    end
    FileUtils.touch("#{ENV["RECORDS"]}/done.#{number}")
  end
end

# The worker loads this file too, without a command.
case Sidekiq.server? || ARGV[0]
when "work"
  exec "sidekiq", "--require", File.expand_path(__FILE__), "--concurrency", "1", "--timeout", "1"
when "add"
  # A script moves scheduled jobs to the queue.
  Integer(ENV["JOBS"]).times { |number| number % 3 == 1 ? Job.perform_in(0.5, number) : Job.perform_async(number) }
when "settle"
  puts [Sidekiq::Queue, Sidekiq::ScheduledSet, Sidekiq::RetrySet, Sidekiq::DeadSet].sum { |kind| kind.new.size }
end
