using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Configuration;

/// <summary>Reloads the built-in configuration when Docker's socket appears after the start.</summary>
internal sealed class DockerSocketWatch(Func<string, string?> environment, Func<string, bool> exists, TimeProvider time)
{
    /// <summary>How often to check for the socket. It equals the period of the scan for log files, so it adds no
    /// wake-ups.</summary>
    public static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    private volatile bool _hasExisted;

    /// <summary>Returns whether the socket has ever been found, so that a reload while Docker restarts does not remove
    /// the Docker components.</summary>
    public bool CheckSocket(string path)
    {
        if (!_hasExisted && exists(path)) _hasExisted = true;
        return _hasExisted;
    }

    /// <summary>Waits for Docker's socket, reloads once and returns. Call it after the first load. It returns at once
    /// if that load found Docker.</summary>
    public async Task RunAsync(Func<CancellationToken, Task> reload, CancellationToken cancel)
    {
        if (BuiltInConfiguration.FindDocker(environment, _ => _hasExisted) is not null) return;
        while (BuiltInConfiguration.FindDocker(environment, CheckSocket) is null)
            await Task.Delay(CommonPeriod.Rest(Period, time), time, cancel);
        await reload(cancel);
    }
}
