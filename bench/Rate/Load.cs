using Weir.Bench.Throughput;

namespace Weir.Bench.Rate;

/// <summary>The sources of a load. <c>Host</c> combines the journal, containers and host metrics.</summary>
internal enum SourceKind { Files, Docker, Journal, Syslog, SyslogUdp, Host }

/// <summary>Lines at a steady rate.</summary>
/// <param name="Sources">Each line goes to a random one.</param>
/// <param name="LinesPerSecond">Of all sources together.</param>
internal sealed record Load(string Name, int Sources, int LinesPerSecond)
{
    public static IReadOnlyList<Load> All { get; } =
    [
        new("idle", 1, 0),
        new("cluster", 1, 0) { IsInCluster = true },
        new("files", 100, 2_000),
        new("docker", 100, 2_000) { Kind = SourceKind.Docker },
        new("containers", 40, 400) { Kind = SourceKind.Docker },
        new("journal", 10, 2_000) { Kind = SourceKind.Journal },
        new("syslog", 10, 2_000) { Kind = SourceKind.Syslog },
        new("host", 41, 410) { Kind = SourceKind.Host },
        new("slow", 1, 1_000),
        new("fast", 1, 10_000),
        new("pipeline", 1, 10_000) { Process = Pipeline },
        new("busy", 50, 10_000) { Process = Pipeline },
        new("burst", 1, 0) { Burst = 1_000_000, IsOnRequest = true },
        new("files-3000", 3_000, 3_000) { IsOnRequest = true },
        new("files-100", 100, 10_000) { IsOnRequest = true },

        // Connections that carry single lines, and one that is read at full speed.
        new("docker-20", 20, 20) { Kind = SourceKind.Docker, IsOnRequest = true },
        new("docker-400", 20, 400) { Kind = SourceKind.Docker, IsOnRequest = true },
        new("tcp-200", 20, 200) { Kind = SourceKind.Syslog, IsOnRequest = true },
        new("tcp-2000", 20, 2_000) { Kind = SourceKind.Syslog, IsOnRequest = true },
        new("udp-200", 20, 200) { Kind = SourceKind.SyslogUdp, IsOnRequest = true },
        new("files-400", 20, 400) { IsOnRequest = true },
        new("docker-burst", 1, 0) { Kind = SourceKind.Docker, Burst = 500_000, IsOnRequest = true },
        new("tcp-burst", 1, 0) { Kind = SourceKind.Syslog, Burst = 1_000_000, IsOnRequest = true },

        // Pairs: ten times the work should cost ten times as much at the most.
        new("files-1000", 1_000, 2_000) { IsOnRequest = true },
        new("files-10000", 10_000, 20_000) { IsOnRequest = true },
        new("containers-50", 50, 500) { Kind = SourceKind.Docker, IsOnRequest = true },
        new("containers-500", 500, 5_000) { Kind = SourceKind.Docker, IsOnRequest = true },
        new("tenants-100", 1, 1_000) { Process = TenantByDigits(2), IsOnRequest = true },
        new("tenants-1000", 1, 10_000) { Process = TenantByDigits(3), IsOnRequest = true },
    ];

    private static string Pipeline => Case.All.First(@case => @case.Name == "pipeline").Process;

    /// <summary>It is measured only when it is named.</summary>
    public bool IsOnRequest { get; init; }

    /// <summary>Lines that are written at once, before the steady ones.</summary>
    public int Burst { get; init; }

    public SourceKind Kind { get; init; }

    /// <summary>The node is agent and writer of a cluster, with a broker of its own.</summary>
    public bool IsInCluster { get; init; }

    /// <summary>The stages of <c>loki.process</c>; "" for none.</summary>
    public string Process { get; init; } = "";

    /// <summary>The last digits of a line's number name its tenant.</summary>
    private static string TenantByDigits(int digits) =>
        $"\tstage.regex {{\n\t\texpression = `(?P<tenant>\\d{{{digits}}}),\"method\"`\n\t}}\n"
        + "\tstage.tenant {\n\t\tsource = \"tenant\"\n\t}\n";
}
