namespace Weir.Node.Tests.Collect.Sources.Reloads;

/// <summary>Sends numbered lines to an input, and knows how often each of them may arrive.</summary>
internal sealed class Traffic(int id, Input input)
{
    private static readonly TimeSpan Pace = TimeSpan.FromMilliseconds(3);

    private Task _sending = Task.CompletedTask;
    private volatile bool _isRunning;
    private volatile int _sent;

    public Input Input => input;

    public int Sent => _sent;

    /// <summary>Also true after a failure, which <see cref="StopAsync"/> throws.</summary>
    public bool IsStopped => _sending.IsCompleted;

    /// <summary>The inode of the port's socket since the start.</summary>
    public string? Socket { get; private set; }

    /// <summary>An edit has removed the input, or has given it to a source of another name.</summary>
    public bool HasMoved { get; set; }

    public bool IsPaused { get; set; }

    public bool IsRemoved { get; set; }

    /// <summary>Syslog has no acknowledgements, so a connection that ends can lose its last lines.</summary>
    private bool MayLose => input.Kind switch
    {
        InputKind.SyslogTcp => HasMoved,
        InputKind.File => IsRemoved,
        _ => false,
    };

    /// <summary>Positions and unanswered requests belong to the name of a source.</summary>
    private bool MayRepeat => HasMoved && !input.IsUdp && input.Kind != InputKind.SyslogTcp;

    public async Task StartAsync()
    {
        if (input.Kind != InputKind.File) Socket = await input.GetSocketAsync();
        _isRunning = true;
        _sending = Task.Run(async () =>
        {
            for (; _isRunning; await Task.Delay(Pace))
            {
                if (IsPaused) continue;
                await input.SendAsync(GetLine(_sent));
                _sent++;
            }
        });
    }

    public Task StopAsync()
    {
        _isRunning = false;
        return _sending;
    }

    public IEnumerable<string> FindLost(ILookup<string, string> arrived) =>
        MayLose ? [] : ListLines().Where(line => !arrived.Contains(line));

    public IEnumerable<string> FindRepeated(ILookup<string, string> arrived) =>
        MayRepeat ? [] : ListLines().Where(line => arrived[line].Count() > 1);

    private IEnumerable<string> ListLines() => Enumerable.Range(0, _sent).Select(GetLine);

    private string GetLine(int number) => $"line_{input.Kind}_{id}_{number}";
}
