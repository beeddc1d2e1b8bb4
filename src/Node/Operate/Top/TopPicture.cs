using Weir.Node.Operate.Requests;
using Weir.Routing.Cluster.Membership;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Operate.Top;

/// <summary>Polls the node while <c>weir top</c> runs, and holds its latest responses and the view's state.</summary>
/// <param name="changed">Set when there is something new to draw.</param>
internal sealed class TopPicture(AdminClient client, Signal changed)
{
    private readonly Signal _wanted = new();
    private volatile TopData? _data;
    private volatile string _failure = "";

    public TopState State { get; } = new();

    /// <summary>Null until the first response arrives.</summary>
    public TopData? Data => _data;

    /// <summary>Why the last update failed. Empty if it succeeded.</summary>
    public string Failure => _failure;

    public void Press(ConsoleKeyInfo key)
    {
        var data = _data;
        var before = (State.View, TopPaging.CreateQuery(State, data));
        State.Press(key);
        // Request new data at once if the view or the page has changed, because only its rows were fetched.
        if ((State.View, TopPaging.CreateQuery(State, data)) != before) _wanted.Set();
    }

    public async Task ReadAsync(CancellationToken cancel)
    {
        for (var isWanted = true; ;)
        {
            if (isWanted || !State.IsPaused) await ReadOnceAsync(cancel);
            isWanted = await _wanted.WaitAsync(MembershipLimits.PublishEvery, TimeProvider.System, cancel);
        }
    }

    private async Task ReadOnceAsync(CancellationToken cancel)
    {
        try
        {
            _data = await TopData.ReadAsync(client, State.View, TopPaging.CreateQuery(State, _data), cancel);
            _failure = "";
        }
        catch (Exception failure) when (failure is AdminRefusalException or HttpRequestException
            || (failure is TaskCanceledException && !cancel.IsCancellationRequested))
        {
            _failure = $"update failed: {failure.Message}; retrying";
        }

        changed.Set();
    }
}
