using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Logging;
using Weir.Routing.Foundation.Ports;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Operate.Configuration;

/// <summary>Applies the <c>logging</c> block. It is a component of the graph because it may refer to other
/// components.</summary>
internal sealed class LoggingSetting(IComponentHost host, ProcessLog log, OwnLogSource own)
    : Component<LoggingBlockOptions>(host)
{
    public override ValueTask DisposeAsync()
    {
        log.Level = LogSeverity.Info;
        log.Format = ProcessLogFormat.Logfmt;
        own.Receivers = [];
        return base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(LoggingBlockOptions options, CancellationToken cancel)
    {
        log.Format = options.Format == "json" ? ProcessLogFormat.Json : ProcessLogFormat.Logfmt;
        log.Level = options.Level.Length == 0 ? LogSeverity.Info : Enum.Parse<LogSeverity>(options.Level, true);
        own.Receivers = options.WriteTo;
        return ValueTask.CompletedTask;
    }
}

/// <summary>Applies the <c>http</c> block to the admin endpoint.</summary>
internal sealed class HttpSetting(IComponentHost host, AdminAccess access) : Component<HttpBlockOptions>(host)
{
    public override ValueTask DisposeAsync()
    {
        access.Apply(new HttpBlockOptions());
        return base.DisposeAsync();
    }

    protected override ValueTask ApplyAsync(HttpBlockOptions options, CancellationToken cancel)
    {
        access.Apply(options);
        if (access.NeedsRestartFor(options))
        {
            Log.Write(LogSeverity.Warn, Id, "this tls block is not in effect, because it is only read at startup: "
                + "restart Weir, and specify certificates as files, not as component exports");
        }

        return ValueTask.CompletedTask;
    }
}
