namespace Weir.EndToEnd.Tests.Support;

/// <summary>Runs test classes side by side. Tests with real processes mostly wait, but time out on an overloaded
/// machine. So only two lanes are always open, and a further class starts when the CPU has had time to spare.</summary>
/// <param name="measureLoadAsync">Watches the CPU for a while, and returns its busy share, from 0 to 1.</param>
internal sealed class Lanes(int lanesMax, Func<Task<double>> measureLoadAsync)
{
    private const int LanesMin = 2;
    private const double LoadMax = 0.9;

    /// <summary>Long enough for the class that started last to show its load.</summary>
    private static readonly TimeSpan LoadWindow = TimeSpan.FromSeconds(1);

    public static async Task<double> MeasureLoadAsync()
    {
        var before = CpuLoad.Read();
        await Task.Delay(LoadWindow);
        return CpuLoad.Read().Since(before);
    }

    /// <summary>Starts the jobs in their order, and waits for all of them.</summary>
    public async Task<T[]> RunAsync<T>(IEnumerable<Func<Task<T>>> jobs)
    {
        var started = new List<Task<T>>();
        foreach (var job in jobs)
        {
            await WaitForLaneAsync(started);
            started.Add(job());
        }

        return await Task.WhenAll(started);
    }

    private async Task WaitForLaneAsync(IEnumerable<Task> started)
    {
        while (true)
        {
            Task[] running = [.. started.Where(job => !job.IsCompleted)];
            if (running.Length < Math.Min(LanesMin, lanesMax)) return;
            if (running.Length >= lanesMax) await Task.WhenAny(running);
            else if (await measureLoadAsync() < LoadMax) return;
        }
    }
}
