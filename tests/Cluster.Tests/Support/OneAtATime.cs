// Real processes, engines and kills: side by side on two cores they would only time each other out. test.sh says which
// namespaces get a second lane.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
