using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Foundation.Loops;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>Watches <c>weir.service</c> until it reads and listens to everything that the old unit did.</summary>
internal static class MoveVerification
{
    /// <summary>How many checks must give the same result. Sources open their files and ports after the node is ready,
    /// so one check is not enough.</summary>
    private const int AgreeingLooks = 5;

    private static readonly TimeSpan LookEvery = TimeSpan.FromSeconds(1);

    /// <summary>How long discovery may take to find the files again.</summary>
    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(45);

    /// <exception cref="IOException">Something is missing. The message names it.</exception>
    public static async Task RunAsync(NodeSnapshot before, ConfigurationCopy copy)
    {
        var deadline = new Deadline(TimeProvider.System, TimeMax);
        var goodLooks = 0;
        var faultyLooks = 0;
        while (goodLooks < AgreeingLooks)
        {
            await Task.Delay(LookEvery);
            var now = await NodeSnapshot.FetchAsync(ServiceUnit.Packaged);
            var misplaced = copy.ListMisplaced(now);
            if (misplaced.Count > 0)
            {
                throw new IOException("the configuration computes these paths, so the move breaks them. Write each "
                    + $"as one absolute path, and reload:\n{MissingAccess.List(misplaced)}");
            }

            var faults = now.ListNewFaults(before);
            if (faults.Count > 0 && ++faultyLooks >= AgreeingLooks)
                throw new IOException(string.Join('\n', faults.Select(MissingAccess.Describe).Distinct()));
            var missing = before.Followed.Except(now.Followed).Where(File.Exists).ToList();
            if (missing.Count > 0 && deadline.Left <= TimeSpan.Zero)
                throw new IOException(MissingAccess.DescribeFiles(missing));
            goodLooks = faults.Count == 0 && missing.Count == 0 ? goodLooks + 1 : 0;
        }
    }
}
