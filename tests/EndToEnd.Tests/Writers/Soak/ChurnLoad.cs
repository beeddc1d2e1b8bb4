using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Weir.EndToEnd.Tests.Support;
using Weir.Node.Tests.Collect.Docker;
using Weir.Protocol.Time;

namespace Weir.EndToEnd.Tests.Writers.Soak;

/// <summary>Each round adds a container, a file, a series and a label value, and every third round a tenant.
/// One file stays for the whole test, and has lines with all of those tenants and label values. Two more have
/// late streams and storms.</summary>
internal sealed class ChurnLoad
{
    public const string StormTenant = "storms";

    private const int RoundsPerTenant = 3, RoundsPerJob = 5, RoundsPerLateStream = 20;

    /// <summary>Twice the backlog from which a heavy stream gets a side lane.</summary>
    private const int StormLines = 8 * 1024, StormLineBytes = 1024;

    private readonly ConcurrentDictionary<(LokiSink Sink, string Tenant, string Line), int> _pending = new();
    private readonly ConcurrentDictionary<string, Job> _jobs = new();
    private readonly IReadOnlyList<LokiSink> _sinks;
    private readonly FakeEngine _engine;
    private readonly string _folder;

    public ChurnLoad(TrialFleet fleet, FakeEngine engine)
    {
        (_sinks, _engine, _folder) = (fleet.Sinks, engine, Directory.CreateDirectory($"{fleet.Folder}/jobs").FullName);
        engine.Intercept = (context, closed) =>
            context.Request.Path.Value!.Split('/') is [.., var id, "logs"] && _jobs.TryGetValue(id, out var job)
                ? FollowAsync(job, context, closed) : null;
        foreach (var sink in _sinks)
        {
            sink.Received = (tenant, push) =>
            {
                var hourAgo = TimeProvider.System.GetUtcNow().AddHours(-1).ToUnixTimeSeconds();
                foreach (var entry in push.Streams.SelectMany(stream => stream.Entries))
                {
                    if (entry.Timestamp.Seconds < hourAgo) HasLateArrivals = true;
                    _pending.TryRemove((sink, tenant, entry.Line.ToStringUtf8()), out _);
                }
            };
        }
    }

    /// <summary>After this many rounds, the same names return.</summary>
    public required int NamePeriod { get; init; }

    public int Lines { get; private set; }

    public bool HasLateArrivals { get; private set; }

    /// <summary>The lines that an endpoint has not received under their tenant.</summary>
    public IEnumerable<string> Missing => _pending.Keys.Select(key => key.Line);

    public string DescribeHost(int revision) => $$"""
        discovery.docker "jobs" { host = "{{_engine.Host}}" }
        loki.source.docker "jobs" {
          host       = "{{_engine.Host}}"
          targets    = discovery.docker.jobs.targets
          forward_to = [loki.process.jobs.receiver]
          labels     = { source = "docker" }
        }
        local.file_match "jobs" {
          path_targets = [{ __path__ = "{{_folder}}/*.log" }]
          sync_period  = "1s"
        }
        loki.source.file "jobs" {
          targets    = local.file_match.jobs.targets
          forward_to = [loki.process.jobs.receiver]
        }
        loki.process "jobs" {
          stage.detect { }
          stage.logfmt { mapping = { tenant = "", job = "", at = "" } }
          stage.timestamp {
            source            = "at"
            format            = "UnixMs"
            action_on_failure = "skip"
          }
          stage.labels { values = { job = "" } }
          stage.tenant { source = "tenant" }
          stage.drop { expression = "revision {{revision}}" }
          forward_to = [loki.write.default.receiver]
        }
        loki.write "default" { }
        prometheus.exporter.self "weir" { }
        prometheus.exporter.unix "jobs" {
          set_collectors = ["textfile"]
          textfile { directory = "{{_folder}}" }
        }
        prometheus.scrape "weir" {
          targets         = array.concat(prometheus.exporter.self.weir.targets, prometheus.exporter.unix.jobs.targets)
          scrape_interval = "2s"
          scrape_timeout  = "2s"
          forward_to      = [prometheus.remote_write.default.receiver]
        }
        prometheus.remote_write "default" {
          series_guard { max_series = 100 }
        }

        """;

    public async Task RunRoundAsync(int round)
    {
        var added = new Job(round, $"{round % NamePeriod:x64}", $"{_folder}/{round % NamePeriod}.log");
        _jobs[added.Container] = added;
        _engine.Put(added.Container);
        await _engine.EventAsync("start", added.Container);
        await File.AppendAllTextAsync($"{_folder}/permanent.log", CreateLine(added));
        await File.AppendAllTextAsync($"{_folder}/late.log", CreateLateLine(round));
        await File.WriteAllTextAsync($"{_folder}/job.prom", $"job_running{{number=\"{round % NamePeriod}\"}} 1\n");
        var undelivered = _pending.Values.ToHashSet();
        foreach (var job in _jobs.Values)
        {
            if (round < job.Round + RoundsPerJob)
            {
                await File.AppendAllTextAsync(job.Path, CreateLine(job));
                job.Log.Enqueue(new(false, UnixNanoseconds.Of(TimeProvider.System.GetUtcNow()), CreateLine(job)));
            }
            else if (!undelivered.Contains(job.Round)) // no agent can read a log that is deleted before it is found
            {
                File.Delete(job.Path);
                _engine.Remove(job.Container);
                _jobs.TryRemove(job.Container, out _);
                await _engine.EventAsync("destroy", job.Container);
            }
        }
    }

    /// <summary>Writes one heavy stream, and a quiet one of the same tenant.</summary>
    public Task WriteStormAsync(int round) => File.AppendAllTextAsync($"{_folder}/storms.log", string.Concat(
        Enumerable.Range(0, StormLines)
            .Select(_ => $"msg={Random.Shared.GetHexString(StormLineBytes)}")
            .Select(text => CreateLine(round, StormTenant, $"storm-{round % NamePeriod / 60}", text))
            .Append(CreateLine(round, StormTenant, "quiet", "msg=served"))));

    private string CreateLateLine(int round) => CreateLine(
        round, "late", $"late-{round % NamePeriod / RoundsPerLateStream}",
        $"at={TimeProvider.System.GetUtcNow().AddHours(-2).ToUnixTimeMilliseconds()}");

    private string CreateLine(Job job) => CreateLine(
        job.Round, $"team-{job.Round % NamePeriod / RoundsPerTenant}", $"job-{job.Round % NamePeriod}",
        "level=error msg=failed");

    private string CreateLine(int round, string tenant, string job, string fields)
    {
        var line = $"tenant={tenant} job={job} line={Lines++} {fields}";
        foreach (var sink in _sinks) _pending[(sink, tenant, line)] = round;
        return line + "\n";
    }

    private async Task FollowAsync(Job job, HttpContext context, CancellationToken closed)
    {
        var since = context.Request.Query.ContainsKey("since") ? LogText.SinceOf(context.Request.Query) : 0;
        for (var sent = 0; _jobs.ContainsKey(job.Container); await Task.Delay(250, closed))
        {
            var messages = job.Log.Skip(sent).ToList();
            sent += messages.Count;
            await context.Response.Body.WriteAsync(LogText.Frames(since, messages), closed);
            if (context.Request.Query["follow"].ToString() is not ("1" or "true")) return;
        }
    }

    private sealed record Job(int Round, string Container, string Path)
    {
        public ConcurrentQueue<LogMessage> Log { get; } = new();
    }
}
