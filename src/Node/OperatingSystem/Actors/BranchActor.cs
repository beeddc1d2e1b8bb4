using Akka.Actor;

namespace Weir.Node.OperatingSystem.Actors;

/// <summary>An actor that groups others in the actor tree. It stands for the tree's root (named <c>agent</c>), a part
/// of the node, or a component. Its children are further branches and the supervisors of loops. Except for the root, a
/// branch exists only as long as a loop runs below it.</summary>
/// <param name="depth">The number of branches above this one; 0 for the root.</param>
internal sealed class BranchActor(int depth) : UntypedActor
{
    // The length limit for actor names, which only appear in Akka's log. Long names keep their end, the most telling
    // part of a file's path.
    private const int NameLengthMax = 48;

    private readonly Dictionary<string, (IActorRef Actor, int Loops)> _branches = [];
    private readonly Dictionary<IActorRef, (LoopRun Run, CancellationTokenRegistration Stopping)> _loops = [];
    private long _made;

    /// <summary>Starts a loop. The message is passed down from the root actor to the loop's parent.</summary>
    public sealed record Start(LoopRun Run, Props Supervisor);

    /// <summary>Reports the end of a loop, and is passed up to the root actor. Each parent counts starts and ends, so
    /// it never stops a branch that is still needed.</summary>
    private sealed record Ended(LoopRun Run);

    public static Props CreateProps(int depth) => Props.Create<BranchActor>(depth);

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Start start when depth < start.Run.Loop.Parents.Count: PassDown(start); break;
            case Start start: Supervise(start); break;
            case Terminated { ActorRef: var supervisor } when _loops.Remove(supervisor, out var loop):
                loop.Stopping.Unregister();
                PassUp(new Ended(loop.Run));
                break;
            case Ended ended:
                Release(ended.Run.Loop.Parents[depth]);
                PassUp(ended);
                break;
            default: Unhandled(message); break;
        }
    }

    private void PassDown(Start start)
    {
        var name = start.Run.Loop.Parents[depth];
        if (!_branches.TryGetValue(name, out var branch))
            branch.Actor = Context.ActorOf(CreateProps(depth + 1), CreateName(name));
        _branches[name] = (branch.Actor, branch.Loops + 1);
        branch.Actor.Tell(start);
    }

    private void Supervise(Start start)
    {
        var supervisor = Context.Watch(Context.ActorOf(start.Supervisor, CreateName(start.Run.Loop.Name)));
        _loops[supervisor] = (start.Run, start.Run.Cancel.UnsafeRegister(
            static actor => ((IActorRef)actor!).Tell(new LoopActor.Stop(), ActorRefs.NoSender), supervisor));
    }

    private void Release(string name)
    {
        var (branch, loops) = _branches[name];
        if (loops > 1)
        {
            _branches[name] = (branch, loops - 1);
            return;
        }

        _branches.Remove(name);
        Context.Stop(branch);
    }

    private void PassUp(Ended ended)
    {
        if (depth > 0) Context.Parent.Tell(ended);
        else ended.Run.Complete();
    }

    /// <summary>Creates a unique actor name. It gets a number, because Akka reserves a child's name until the child has
    /// stopped.</summary>
    private string CreateName(string name)
    {
        var plain = name.TakeLast(NameLengthMax).Select(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '-' ? c : '_');
        return $"{string.Concat(plain)}~{++_made}";
    }
}
