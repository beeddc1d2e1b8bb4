namespace Weir.Bench.Rate;

/// <summary>What lines are written to.</summary>
internal interface ISources : IAsyncDisposable
{
    /// <summary>The component that reads them. Called once for each process.</summary>
    /// <param name="receiver">Where it sends them.</param>
    string Configuration(string receiver);

    /// <summary>Returns when so many processes read all of them.</summary>
    Task ReadByAsync(int processes);

    /// <param name="lines">Each with its newline. The journal and UDP accept only one.</param>
    void Write(int source, ReadOnlySpan<byte> lines);
}
