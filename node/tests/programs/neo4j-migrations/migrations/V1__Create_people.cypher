CREATE (:Human {name: 'Ada', year: 1815})-[:MET]->(:Human {name: 'Charles', year: 1791});
