// Real processes, engines and kills: side by side on two cores they would only time each other out. test.sh says which
// namespaces get a second lane, and overrides this setting to run two classes of Writers at a time.
[assembly: CollectionBehavior(DisableTestParallelization = true)]
