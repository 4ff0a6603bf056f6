// Only compiled: the same from CommonJS.
import { Cluster } from "ioredis";
import { Vitrine } from "vitrine";

export const client = Vitrine.cluster().then((cluster) => new Cluster(cluster.nodes, cluster.ioredis()));
