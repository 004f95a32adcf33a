<?xml version="1.0" encoding="UTF-8"?>
<migration xmlns="https://michael-simons.github.io/neo4j-migrations">
  <create>
    <constraint name="person_name" type="unique">
      <label>Person</label>
      <properties><property>name</property></properties>
    </constraint>
  </create>
  <create>
    <index name="person_born">
      <label>Person</label>
      <properties><property>born</property></properties>
    </index>
  </create>
</migration>
