using System.Collections.Concurrent;
using System.Net.Sockets;
using System.Security.Authentication;
using Weir.Node.OperatingSystem.Http.Clients;
using Weir.Routing.Foundation.Text;
using Weir.Routing.Pipeline.Components;
using Weir.Routing.Pipeline.Scraping;

namespace Weir.Node.Collect.Metrics.Exporters.Blackbox;

/// <summary>The result of a target's latest probe.</summary>
/// <param name="Problem">Why the probe failed, or null if it succeeded.</param>
public sealed record ProbeStatus(string Target, string Module, string? Problem, DateTimeOffset At)
{
    /// <summary>The value of the <c>target</c> label in findings about this probe. It is computed once from the
    /// original target, so it stays the same in a copy whose <see cref="Target"/> has its secrets masked.</summary>
    internal string Label { get; } = new DisplayUrl(Target).Bare;

    /// <summary>The time of the first failure since the last successful probe. Meaningful only if <see cref="Problem"/>
    /// is set.</summary>
    internal DateTimeOffset FailingSince { get; init; }

    /// <summary>The longest observed time between two consecutive probes. Zero if the target has been probed only
    /// once.</summary>
    internal TimeSpan Interval { get; init; }

    /// <inheritdoc cref="Probe.ExpiresAt"/>
    internal DateTimeOffset? ExpiresAt { get; init; }

    /// <inheritdoc cref="Probe.Lifetime"/>
    internal TimeSpan Lifetime { get; init; }
}

/// <summary>Runs the modules of a configuration against targets.</summary>
/// <param name="known">The configured targets. Other targets can be probed only by in-process scrapes.</param>
/// <param name="margin">How much shorter a probe's timeout is than that of its scrape.</param>
internal sealed class BlackboxProber(
    IReadOnlyDictionary<string, ProbeModule> modules, IReadOnlySet<string> known, TimeSpan margin, IcmpSockets icmp,
    TimeProvider time) : IProber
{
    public const string DefaultModule = "http_2xx";

    /// <summary>The limit on stored probe results, in addition to one for each configured target. When it is reached,
    /// all stored results are cleared.</summary>
    private const int StatusesMax = 1000;

    private static readonly Family Success = Family.Gauge(
        "probe_success", "Displays whether or not the probe was a success");

    private static readonly Family Duration = Family.Gauge(
        "probe_duration_seconds", "Returns how long the probe took to complete in seconds");

    private readonly ConcurrentDictionary<(string, string), ProbeStatus> _last = new();

    public IReadOnlyList<ProbeStatus> Statuses => [.. _last.Values.Select(MaskSecrets)];

    /// <summary>Takes over the latest results from the previous prober, except for targets that the reload
    /// removed.</summary>
    public void Succeed(BlackboxProber former)
    {
        foreach (var (key, status) in former._last)
            if (IsKnown(status.Target) || !former.IsKnown(status.Target)) _last[key] = status;
    }

    public async ValueTask<string> ProbeAsync(PageQuery query, FamilyPage page, CancellationToken cancel)
    {
        var name = query.Module.Length > 0 ? query.Module : DefaultModule;
        if (!modules.TryGetValue(name, out var module)) return $"unknown module {name}";
        if (module.Mistake is { } mistake) return mistake;
        if (module.Prober == ProbeKind.Grpc) return $"module {name}: the grpc prober is not supported";
        if (query.Target.Length == 0) return "the target parameter is missing";
        if (query.IsForeign && !known.Contains(query.Target)) return "this component has no such target";

        var probe = new Probe(query.Target, page, time);
        var started = probe.Now;
        var limit = query.Timeout - margin;
        if (limit <= TimeSpan.Zero || (module.Timeout > TimeSpan.Zero && module.Timeout < limit))
            limit = module.Timeout > TimeSpan.Zero ? module.Timeout : query.Timeout;
        using var timeout = new CancellationTokenSource(limit, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancel);
        var isGood = false;
        try
        {
            isGood = await RunAsync(module, probe, either.Token);
        }
        catch (OperationCanceledException cancelled)
        {
            cancel.ThrowIfCancellationRequested();
            probe.Fail(FailureText.AddStep($"timed out after {limit.TotalSeconds} s", cancelled));
        }
        catch (Exception fault) when (fault is HttpRequestException or IOException or SocketException
            or AuthenticationException or ComponentException or UnauthorizedAccessException or InvalidDataException)
        {
            probe.Fail(FailureText.Of(fault));
        }

        page.Add(Success, isGood ? 1 : 0);
        page.Add(Duration, probe.SecondsSince(started));
        Record(probe, name, isGood);
        return "";
    }

    private static ProbeStatus MaskSecrets(ProbeStatus status)
    {
        var masked = new DisplayUrl(status.Target).ToString();
        return status with
        {
            Target = masked, Problem = status.Problem?.Replace(status.Target, masked, StringComparison.Ordinal),
        };
    }

    private bool IsKnown(string target) => known.Contains(target);

    private void Record(Probe probe, string module, bool isGood)
    {
        var now = time.GetUtcNow();
        if (!_last.TryGetValue((probe.Target, module), out var before) && _last.Count >= StatusesMax + known.Count)
            _last.Clear();
        _last[(probe.Target, module)] = new ProbeStatus(probe.Target, module, isGood ? null : probe.Problem, now)
        {
            FailingSince = before?.Problem is null ? now : before.FailingSince,
            Interval = before is null ? TimeSpan.Zero : new(Math.Max(before.Interval.Ticks, (now - before.At).Ticks)),
            ExpiresAt = probe.ExpiresAt ?? (isGood ? null : before?.ExpiresAt),
            Lifetime = probe.ExpiresAt is null && before is not null ? before.Lifetime : probe.Lifetime,
        };
    }

    private Task<bool> RunAsync(ProbeModule module, Probe probe, CancellationToken cancel) =>
        module.Prober switch
        {
            ProbeKind.Tcp => new TcpProbe(module.Tcp, probe).RunAsync(cancel),
            ProbeKind.Dns => new DnsProbe(module.Dns, probe).RunAsync(cancel),
            ProbeKind.Icmp => new IcmpProbe(module.Icmp, probe, icmp).RunAsync(cancel),
            _ => new HttpProbe(module.Http, probe).RunAsync(cancel),
        };
}
